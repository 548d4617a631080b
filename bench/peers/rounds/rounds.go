// Package rounds times pairs of acquire and release, as bench/peer_client.h requests them.
package rounds

import (
	"bufio"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"
)

// Acquire locks a resource, and returns the function that releases it.
type Acquire func(resource string) (release func() error, err error)

// Arguments returns the number of locks in flight and the servers' addresses from the command line.
// A wrong command line ends the program.
func Arguments() (inFlight int, addresses []string) {
	usage := "usage: " + os.Args[0] + " IN_FLIGHT PORT..."
	if len(os.Args) < 3 {
		log.Fatal(usage)
	}
	inFlight, err := strconv.Atoi(os.Args[1])
	if err != nil || inFlight < 1 {
		log.Fatal(usage)
	}
	for _, port := range os.Args[2:] {
		addresses = append(addresses, "127.0.0.1:"+port)
	}
	return inFlight, addresses
}

// Serve runs one round for each line of the input, with one goroutine for each lock in flight.
// Any error ends the program.
func Serve(inFlight int, acquire Acquire) {
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		microseconds, err := strconv.Atoi(input.Text())
		if err != nil {
			log.Fatal(err)
		}
		end := time.Now().Add(time.Duration(microseconds) * time.Microsecond)
		results := make(chan string)
		for i := range inFlight {
			resource := "go-peer/" + strconv.Itoa(i)
			go func() { results <- repeatPairs(acquire, resource, end) }()
		}
		var line strings.Builder
		for range inFlight {
			line.WriteString(<-results)
		}
		fmt.Println(line.String())
	}
}

// repeatPairs returns the samples of the pairs that finish before end.
func repeatPairs(acquire Acquire, resource string, end time.Time) string {
	var samples strings.Builder
	for {
		start := time.Now()
		release, err := acquire(resource)
		if err != nil {
			log.Fatal(err)
		}
		granted := time.Since(start)
		if err := release(); err != nil {
			log.Fatal(err)
		}
		now := time.Now()
		if !now.Before(end) {
			return samples.String()
		}
		fmt.Fprintf(&samples, "%d %d ", granted, now.Sub(start))
	}
}
