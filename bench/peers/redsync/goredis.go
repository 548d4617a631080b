//go:build !rueidis

package main

import (
	"github.com/go-redsync/redsync/v4/redis"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	goredislib "github.com/redis/go-redis/v9"
)

func connect(address string, inFlight int) redis.Pool {
	// A smaller pool would make the goroutines wait for connections.
	options := goredislib.Options{Addr: address, PoolSize: inFlight}
	return goredis.NewPool(goredislib.NewClient(&options))
}
