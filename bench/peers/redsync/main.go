// Command redsync is the benchmark driver for redsync. See bench/peer_client.h for its protocol.
package main

import (
	"fmt"
	"time"

	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	goredislib "github.com/redis/go-redis/v9"

	"rounds"
)

func main() {
	inFlight, addresses := rounds.Arguments()
	var pools []redis.Pool
	for _, address := range addresses {
		// A smaller pool would make the goroutines wait for connections.
		options := goredislib.Options{Addr: address, PoolSize: inFlight}
		pools = append(pools, goredis.NewPool(goredislib.NewClient(&options)))
	}
	locks := redsync.New(pools...)

	rounds.Serve(inFlight, func(resource string) (func() error, error) {
		mutex := locks.NewMutex(resource, redsync.WithExpiry(10*time.Second))
		return func() error {
			if released, err := mutex.Unlock(); !released {
				return fmt.Errorf("the release was not confirmed: %w", err)
			}
			return nil
		}, mutex.Lock()
	})
}
