// Consul's Go client while the leader is killed. Workers raise the key "count" under a lock, others share a
// semaphore, and a blocking query follows the key. It ends when the key "stop" appears.
package main

import (
	"log"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/consul/api"
)

var stopped atomic.Bool

// A call may fail while there is no leader.
func insist(call func() error) {
	for tries := 0; ; tries++ {
		err := call()
		if err == nil {
			return
		}
		if tries == 30 || !api.IsRetryableError(err) {
			log.Fatal(err)
		}
		time.Sleep(200 * time.Millisecond)
	}
}

func get(kv *api.KV, key string, options *api.QueryOptions) (number int, index uint64) {
	insist(func() error {
		pair, meta, err := kv.Get(key, options)
		if err == nil {
			index = meta.LastIndex
		}
		if pair != nil {
			number, _ = strconv.Atoi("0" + string(pair.Value))
			number++ // 0: it is not there
		}
		return err
	})
	return
}

func session(client *api.Client) (id string) {
	insist(func() (err error) {
		id, _, err = client.Session().Create(&api.SessionEntry{TTL: "1h"}, nil)
		return
	})
	return
}

// Those who hold it are counted. The client's recipes do not retry, so a failure begins with a new object.
func hold(what string, most int32, inside *atomic.Int32, take func() (func() error, error), work func()) {
	for failures := 0; !stopped.Load(); {
		release, err := take()
		if err == nil {
			if inside.Add(1) > most {
				log.Fatalf("more than %d hold the %s", most, what)
			}
			work()
			inside.Add(-1)
			err = release()
		}
		if err != nil {
			if failures++; failures > 30 {
				log.Fatal(err)
			}
			time.Sleep(200 * time.Millisecond)
		}
	}
}

func main() {
	client, err := api.NewClient(&api.Config{Address: os.Args[1] + ":" + os.Args[2]})
	if err != nil {
		log.Fatal(err)
	}
	kv := client.KV()
	insist(func() error {
		return client.Agent().ServiceRegister(&api.AgentServiceRegistration{
			Name: "go", Port: 80, Check: &api.AgentServiceCheck{CheckID: "beat", TTL: "1h"}})
	})
	insist(func() error { return client.Agent().UpdateTTL("beat", "fine", api.HealthPassing) })
	insist(func() error {
		_, err := client.Catalog().Register(&api.CatalogRegistration{Node: "far", Address: "10.0.0.1",
			Service: &api.AgentService{Service: "go"}, Check: &api.AgentCheck{Name: "c", Status: api.HealthPassing}}, nil)
		return err
	})
	var workers sync.WaitGroup
	var locked, sharing, raised atomic.Int32
	for range 3 {
		own, shared := session(client), session(client)
		workers.Go(func() {
			hold("lock", 1, &locked, func() (func() error, error) {
				lock, _ := client.LockOpts(&api.LockOptions{Key: "lock", Session: own, MonitorRetries: 5})
				_, err := lock.Lock(nil)
				return lock.Unlock, err
			}, func() {
				next, _ := get(kv, "count", nil)
				insist(func() error {
					_, err := kv.Put(&api.KVPair{Key: "count", Value: []byte(strconv.Itoa(next))}, nil)
					return err
				})
				raised.Add(1)
			})
		})
		workers.Go(func() {
			hold("semaphore", 2, &sharing, func() (func() error, error) {
				semaphore, _ := client.SemaphoreOpts(&api.SemaphoreOptions{Prefix: "slots", Limit: 2, Session: shared})
				_, err := semaphore.Acquire(nil)
				return semaphore.Release, err
			}, func() { time.Sleep(20 * time.Millisecond) })
		})
	}
	seen, index := 0, uint64(0)
	for stop := 0; stop == 0; stop, _ = get(kv, "stop", nil) {
		count, next := get(kv, "count", &api.QueryOptions{WaitIndex: index, WaitTime: time.Second})
		if count < seen || next < index {
			log.Fatalf("the watch went back from %d at %d to %d at %d", seen, index, count, next)
		}
		seen, index = count, next
	}
	stopped.Store(true)
	workers.Wait()
	if count, _ := get(kv, "count", nil); count != int(raised.Load()) {
		log.Fatalf("the count was raised %d times, and is %d", raised.Load(), count)
	}
	if healthy, _, err := client.Health().Service("go", "", true, nil); len(healthy) != 2 {
		log.Fatal("the services are not healthy: ", healthy, err)
	}
}
