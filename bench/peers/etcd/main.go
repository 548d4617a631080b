// Command etcd is the benchmark driver for etcd's mutex. See bench/peer_client.h for its protocol.
package main

import (
	"context"
	"log"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"

	"rounds"
)

const (
	ttlSeconds   = 10
	startTimeout = 20 * time.Second
)

// newSession waits for the members, which have just started, to elect a leader.
func newSession(client *clientv3.Client) (*concurrency.Session, error) {
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	for {
		lease, err := client.Grant(ctx, ttlSeconds)
		if err == nil {
			return concurrency.NewSession(client, concurrency.WithLease(lease.ID))
		}
		if ctx.Err() != nil {
			return nil, err
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func main() {
	inFlight, addresses := rounds.Arguments()
	// The benchmark takes any other output than samples for an error.
	client, err := clientv3.New(clientv3.Config{Endpoints: addresses, Logger: zap.NewNop()})
	if err != nil {
		log.Fatal(err)
	}
	// All locks share one lease, so that a pair costs only a transaction and a deletion.
	session, err := newSession(client)
	if err != nil {
		log.Fatal("no etcd cluster: ", err)
	}

	ctx := context.Background()
	rounds.Serve(inFlight, func(resource string) (func() error, error) {
		mutex := concurrency.NewMutex(session, resource)
		return func() error { return mutex.Unlock(ctx) }, mutex.Lock(ctx)
	})
}
