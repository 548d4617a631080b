//go:build rueidis

package main

import (
	"log"

	"github.com/go-redsync/redsync/v4/redis"
	adapter "github.com/go-redsync/redsync/v4/redis/rueidis"
	"github.com/redis/rueidis"
	"github.com/redis/rueidis/rueidiscompat"
)

func connect(address string, _ int) redis.Pool {
	client, err := rueidis.NewClient(rueidis.ClientOption{
		InitAddress:       []string{address},
		ForceSingleClient: true,
		DisableCache:      true,
		PipelineMultiplex: -1, // All goroutines share one pipeline.
	})
	if err != nil {
		log.Fatal(err)
	}
	return adapter.NewPool(rueidiscompat.NewAdapter(client))
}
