// Command redsync is the benchmark driver for redsync. See bench/peer_client.h for its protocol.
// It uses go-redis, or rueidis with the build tag of that name.
package main

import (
	"fmt"
	"time"

	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis"

	"rounds"
)

func main() {
	inFlight, addresses := rounds.Arguments()
	var pools []redis.Pool
	for _, address := range addresses {
		pools = append(pools, connect(address, inFlight))
	}
	locks := redsync.New(pools...)
	// Fail-fast returns once a majority has answered.
	options := []redsync.Option{redsync.WithExpiry(10 * time.Second), redsync.WithFailFast(true)}

	rounds.Serve(inFlight, func(resource string) (func() error, error) {
		mutex := locks.NewMutex(resource, options...)
		return func() error {
			if released, err := mutex.Unlock(); !released {
				return fmt.Errorf("the release was not confirmed: %w", err)
			}
			return nil
		}, mutex.Lock()
	})
}
