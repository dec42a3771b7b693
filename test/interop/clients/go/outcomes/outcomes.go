// Outcomes reports what etcd's Go client experiences during a fault.
//
// Usage: outcomes LEADER FOLLOWER OTHER
//
// It prints "ready", and starts every operation at the first two endpoints a few times a second until its standard
// input ends. Then it prints one line of JSON: for each operation and endpoint, the failures and the longest duration.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
)

const (
	interval = 400 * time.Millisecond
	// A request that outlasts the server's timeout of 7 s counts as a hang.
	hangTimeout    = 8 * time.Second
	shortTimeout   = time.Second
	sessionCount   = 10
	sessionSeconds = 6
)

type cell struct {
	Failures  []string `json:"failures"`
	LongestMs int64    `json:"longestMs"`
}

var (
	mutex sync.Mutex
	cells = map[string]*cell{}
)

// A probe uses one member.
type probe struct {
	role     string
	client   *clientv3.Client
	lasting  *concurrency.Session // outlives every fault
	sessions []*concurrency.Session
	timedOut sync.Map // the keys of puts that the client gave up on
}

func main() {
	other := connect(os.Args[3])
	probes := []*probe{newProbe("leader", os.Args[1]), newProbe("follower", os.Args[2])}
	running, stop := context.WithCancel(context.Background())
	go func() {
		must(io.Copy(io.Discard, os.Stdin))
		stop()
	}()
	fmt.Println("ready")

	var requests sync.WaitGroup
	start := func(request func(context.Context)) {
		requests.Add(1)
		go func() {
			defer requests.Done()
			ctx, cancel := context.WithTimeout(context.Background(), hangTimeout)
			defer cancel()
			request(ctx)
		}()
	}
	for round := 0; running.Err() == nil; round++ {
		start(func(ctx context.Context) { _, _ = other.Put(ctx, "watched", "") })
		for _, p := range probes {
			start(func(ctx context.Context) { p.putAndGiveUp(ctx, fmt.Sprint("late/", p.role, round)) })
			for name, operation := range p.operations(fmt.Sprint(p.role, round)) {
				start(func(ctx context.Context) {
					began := time.Now()
					failure := describe(operation(ctx))
					if time.Since(began) > hangTimeout-interval/4 {
						failure = "hang"
					}
					p.record(name, failure, time.Since(began))
				})
			}
		}
		time.Sleep(interval)
	}
	requests.Wait()
	for _, p := range probes {
		p.finish(other)
	}
	mutex.Lock()
	fmt.Println(string(must(json.Marshal(cells))))
}

func connect(endpoint string) *clientv3.Client {
	return must(clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, Logger: zap.NewNop()}))
}

func newProbe(role, endpoint string) *probe {
	p := &probe{role: role, client: connect(endpoint)}
	p.lasting = must(concurrency.NewSession(p.client, concurrency.WithTTL(600)))
	for range sessionCount {
		p.sessions = append(p.sessions, must(concurrency.NewSession(p.client, concurrency.WithTTL(sessionSeconds))))
		// Sessions renew every 2 s, so some renewal is always about to be sent.
		time.Sleep(150 * time.Millisecond)
	}
	go p.watch()
	return p
}

func (p *probe) operations(key string) map[string]func(context.Context) error {
	c := p.client
	isNew := clientv3.Compare(clientv3.Version("txn/"+key), "=", 0)
	return map[string]func(context.Context) error{
		"put": func(ctx context.Context) error { return errorOf(c.Put(ctx, key, "")) },
		"txn": func(ctx context.Context) error {
			return errorOf(c.Txn(ctx).If(isNew).Then(clientv3.OpPut("txn/"+key, "")).Commit())
		},
		"read":       func(ctx context.Context) error { return errorOf(c.Get(ctx, key)) },
		"stale read": func(ctx context.Context) error { return errorOf(c.Get(ctx, key, clientv3.WithSerializable())) },
		"renewal":    func(ctx context.Context) error { return errorOf(c.KeepAliveOnce(ctx, p.lasting.Lease())) },
		"lock":       concurrency.NewMutex(p.lasting, "lock/"+key).Lock,
		"election": func(ctx context.Context) error {
			return concurrency.NewElection(p.lasting, "election/"+key).Campaign(ctx, "")
		},
	}
}

// watch records the longest time between two events, and the error that ends the watch.
func (p *probe) watch() {
	var last time.Time
	for response := range p.client.Watch(clientv3.WithRequireLeader(context.Background()), "watched") {
		if last.IsZero() {
			last = time.Now()
		}
		p.record("watch", describe(response.Err()), time.Since(last))
		last = time.Now()
	}
}

func (p *probe) putAndGiveUp(ctx context.Context, key string) {
	ctx, cancel := context.WithTimeout(ctx, shortTimeout)
	defer cancel()
	if _, err := p.client.Put(ctx, key, ""); err != nil && ctx.Err() != nil {
		p.timedOut.Store(key, true)
	}
}

// finish records the lost sessions and the late writes. The cluster must be healed.
func (p *probe) finish(other *clientv3.Client) {
	p.record("session", "", 0)
	for _, session := range p.sessions {
		select {
		case <-session.Done():
			p.record("session", "lost", 0)
		default:
		}
	}
	p.record("abandoned put", "", 0)
	for _, pair := range must(other.Get(context.Background(), "late/", clientv3.WithPrefix())).Kvs {
		if _, ok := p.timedOut.Load(string(pair.Key)); ok {
			p.record("abandoned put", "applied", 0)
		}
	}
}

func (p *probe) record(operation, failure string, took time.Duration) {
	mutex.Lock()
	defer mutex.Unlock()
	name := operation + " at the " + p.role
	if cells[name] == nil {
		cells[name] = &cell{Failures: []string{}}
	}
	c := cells[name]
	c.LongestMs = max(c.LongestMs, took.Milliseconds())
	if failure != "" && !slices.Contains(c.Failures, failure) {
		c.Failures = append(c.Failures, failure)
	}
}

// describe returns the text of an error, or "" for nil. Errors of the connection name ports, so they get one text.
func describe(err error) string {
	if err == nil {
		return ""
	}
	if text := err.Error(); strings.Contains(text, "etcdserver:") || !strings.Contains(text, "code = Unavailable") {
		return text
	}
	return "connection lost"
}

func errorOf[T any](_ T, err error) error { return err }

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
