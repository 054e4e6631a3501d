// The same load for both: half reads and half writes of 100 bytes, by many clients, each waiting for its answer.
//
//	load redis|cassandra CLIENTS SECONDS HOST:PORT...     prints operations a second, and p99 in ms
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand"
	"net"
	"os"
	"sort"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/gocql/gocql"
	"github.com/redis/go-redis/v9"
)

type operation func(client int, key string, writes bool) error

var value = strings.Repeat("v", 100)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func ofRedis(addresses []string, clients int) operation {
	var nodes []*redis.Client
	for _, address := range addresses {
		nodes = append(nodes, redis.NewClient(&redis.Options{Addr: address, PoolSize: clients, ReadTimeout: time.Minute}))
	}
	return func(client int, key string, writes bool) error {
		node := nodes[client%len(nodes)]
		if writes {
			return node.Set(context.Background(), key, value, 0).Err()
		}
		if err := node.Get(context.Background(), key).Err(); !errors.Is(err, redis.Nil) {
			return err
		}
		return nil
	}
}

func ofCassandra(addresses []string) operation {
	cluster := gocql.NewCluster(addresses...)
	cluster.Consistency, cluster.Timeout, cluster.ConnectTimeout = gocql.Quorum, time.Minute, time.Minute
	_, port, err := net.SplitHostPort(addresses[0])
	must(err)
	cluster.Port, err = strconv.Atoi(port) // of the nodes that it learns of
	must(err)
	session, err := cluster.CreateSession()
	must(err)
	must(session.Query("CREATE KEYSPACE IF NOT EXISTS b WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}").Exec())
	must(session.Query("CREATE TABLE IF NOT EXISTS b.t (k text PRIMARY KEY, v text)").Exec())
	return func(_ int, key string, writes bool) error {
		if writes {
			return session.Query("INSERT INTO b.t (k, v) VALUES (?, ?)", key, value).Exec()
		}
		return session.Query("SELECT v FROM b.t WHERE k = ?", key).Exec()
	}
}

func main() {
	clients, _ := strconv.Atoi(os.Args[2])
	seconds, _ := strconv.Atoi(os.Args[3])
	do := ofRedis(os.Args[4:], clients)
	if os.Args[1] == "cassandra" {
		do = ofCassandra(os.Args[4:])
	}
	end := time.Now().Add(time.Duration(seconds) * time.Second)
	var all []float64
	var lock sync.Mutex
	var group sync.WaitGroup
	for client := 0; client < clients; client++ {
		group.Add(1)
		go func(client int) {
			defer group.Done()
			var own []float64
			for begun := time.Now(); begun.Before(end); begun = time.Now() {
				must(do(client, "key:"+strconv.Itoa(rand.Intn(100000)), rand.Intn(2) == 0))
				own = append(own, time.Since(begun).Seconds()*1000)
			}
			lock.Lock()
			defer lock.Unlock()
			all = append(all, own...)
		}(client)
	}
	group.Wait()
	sort.Float64s(all)
	fmt.Println(len(all)/seconds, all[len(all)*99/100])
}
