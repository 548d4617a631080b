// Command redsync is the benchmark driver for redsync. See bench/peer_client.h for its protocol.
package main

import (
	"fmt"
	"log"
	"os"
	"strconv"
	"time"

	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	goredislib "github.com/redis/go-redis/v9"

	"redsync/rounds"
)

const usage = "usage: redsync IN_FLIGHT PORT..."

func main() {
	if len(os.Args) < 3 {
		log.Fatal(usage)
	}
	inFlight, err := strconv.Atoi(os.Args[1])
	if err != nil || inFlight < 1 {
		log.Fatal(usage)
	}
	var pools []redis.Pool
	for _, port := range os.Args[2:] {
		// A smaller pool would make the goroutines wait for connections.
		options := goredislib.Options{Addr: "127.0.0.1:" + port, PoolSize: inFlight}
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
