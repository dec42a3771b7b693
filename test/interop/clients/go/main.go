// Uses etcd through clientv3 and its packages concurrency, leasing, mirror, namespace and ordering.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	v3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/client/v3/leasing"
	"go.etcd.io/etcd/client/v3/mirror"
	"go.etcd.io/etcd/client/v3/namespace"
	"go.etcd.io/etcd/client/v3/ordering"
	"go.uber.org/zap"
)

var (
	ctx, cancel = context.WithTimeout(context.Background(), 50*time.Second)
	endpoints   = strings.Split(os.Getenv("ETCD_ENDPOINTS"), ",")
	orders      = bufio.NewReader(os.Stdin)
)

func main() {
	defer cancel()
	client := connect(endpoints, "", "")
	defer client.Close()
	first := keys(client)
	watches(client, first)
	large(client)
	leases(client)
	locksAndElections(client)
	wrappers(client)
	users(client)
	loss(client)
}

func connect(endpoints []string, name, password string) *v3.Client {
	return must(v3.New(v3.Config{
		Endpoints: endpoints, Username: name, Password: password, DialTimeout: 10 * time.Second, Logger: zap.NewNop(),
	}))
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func tell(what string, seen ...any) { fmt.Printf("%s: %v\n", what, seen) }

// order has something done to the cluster, and returns when it is done.
func order(what string) {
	fmt.Printf("> %s\n", what)
	must(orders.ReadString('\n'))
}

func text(kv *mvccpb.KeyValue) string {
	if kv == nil {
		return "-"
	}
	return string(kv.Key) + "=" + string(kv.Value)
}

func texts(kvs []*mvccpb.KeyValue) []string {
	all := []string{}
	for _, kv := range kvs {
		all = append(all, text(kv))
	}
	return all
}

func keys(client *v3.Client) int64 {
	first := must(client.Put(ctx, "kv/a", "1")).Header.Revision
	tell("put with the previous value", text(must(client.Put(ctx, "kv/a", "2", v3.WithPrevKV())).PrevKv))
	must(client.Put(ctx, "kv/b", "b"))
	got := must(client.Get(ctx, "kv/", v3.WithPrefix(), v3.WithSort(v3.SortByKey, v3.SortDescend), v3.WithLimit(1)))
	tell("get", texts(got.Kvs), got.Count, got.More, got.Kvs[0].ModRevision-first)
	tell("get the past", texts(must(client.Get(ctx, "kv/a", v3.WithRev(first))).Kvs))
	tell("get from a key on", texts(must(client.Get(ctx, "kv/b", v3.WithFromKey(), v3.WithSerializable())).Kvs)[:1])
	tell("delete", texts(must(client.Delete(ctx, "kv/b", v3.WithPrevKV())).PrevKvs))
	txn := func() *v3.TxnResponse {
		return must(client.Txn(ctx).
			If(v3.Compare(v3.Value("kv/a"), "=", "2"), v3.Compare(v3.Version("kv/a"), ">", 1)).
			Then(v3.OpPut("kv/c", "c"), v3.OpGet("kv/a"), v3.OpDelete("kv/a", v3.WithPrevKV()),
				v3.OpTxn(nil, []v3.Op{v3.OpGet("kv/c")}, nil)).
			Else(v3.OpGet("kv/c")).Commit())
	}
	done, not := txn(), txn()
	tell("transaction", done.Succeeded, texts(done.Responses[1].GetResponseRange().Kvs), not.Succeeded,
		texts(done.Responses[3].GetResponseTxn().Responses[0].GetResponseRange().Kvs))
	_, err := client.Put(ctx, "", "x")
	tell("no key", err, errors.Is(err, rpctypes.ErrEmptyKey))
	_, err = client.Txn(ctx).Then(v3.OpPut("x", "1"), v3.OpPut("x", "2")).Commit()
	tell("the same key twice", err)
	_, err = client.Get(ctx, "x", v3.WithRev(1e9))
	tell("a revision that is not there yet", err)
	return first
}

func take(watch v3.WatchChan, count int) []string {
	seen := []string{}
	for answer := range watch {
		if err := answer.Err(); err != nil {
			return append(seen, err.Error())
		}
		for _, event := range answer.Events {
			seen = append(seen, fmt.Sprintf("%s %s (%s)", event.Type, text(event.Kv), text(event.PrevKv)))
		}
		if len(seen) >= count {
			return seen
		}
	}
	return append(seen, "closed")
}

func watches(client *v3.Client, first int64) {
	past := client.Watch(ctx, "kv/", v3.WithPrefix(), v3.WithRev(first), v3.WithPrevKV())
	tell("watch from the past", take(past, 6))
	must(client.Put(ctx, "kv/d", "d"))
	tell("and on", take(past, 1))
	watching, stop := context.WithCancel(ctx)
	deletes := client.Watch(watching, "kv/d", v3.WithFilterPut(), v3.WithCreatedNotify())
	tell("created", (<-deletes).Created)
	check(client.RequestProgress(watching))
	progress := <-deletes
	tell("progress", progress.IsProgressNotify())
	must(client.Put(ctx, "kv/d", "e"))
	must(client.Delete(ctx, "kv/d"))
	tell("watch deletions", take(deletes, 1))
	stop()
	tell("stopped", take(deletes, 1))
	// Other members compact a little later.
	one := connect(endpoints[:1], "", "")
	defer one.Close()
	must(one.Compact(ctx, first+2, v3.WithCompactPhysical()))
	tell("watch what is compacted", take(one.Watch(ctx, "kv/a", v3.WithRev(first)), 1))
	_, err := one.Get(ctx, "kv/a", v3.WithRev(first))
	tell("read what is compacted", err)
}

// large writes large values, and then enough small ones for a long replay.
func large(client *v3.Client) {
	sizes := append([]int{30_000, 300_000, 1_000_000}, slices.Repeat([]int{300}, 150)...)
	start := must(client.Put(ctx, "bulk", "")).Header.Revision + 1
	for i, size := range sizes {
		must(client.Put(ctx, fmt.Sprint("bulk/", i), strings.Repeat("x", size)))
	}
	tell("a large value", len(must(client.Get(ctx, "bulk/2")).Kvs[0].Value))
	watching, stop := context.WithCancel(ctx)
	defer stop()
	var seen []int
	for response := range client.Watch(watching, "bulk/", v3.WithPrefix(), v3.WithRev(start)) {
		for _, event := range response.Events {
			seen = append(seen, len(event.Kv.Value))
		}
		if len(seen) >= len(sizes) {
			break
		}
	}
	tell("a long replay", slices.Equal(seen, sizes))
}

func leases(client *v3.Client) {
	lease := must(client.Grant(ctx, 60))
	must(client.Put(ctx, "lease/a", "x", v3.WithLease(lease.ID)))
	tell("keep alive", (<-must(client.KeepAlive(ctx, lease.ID))).TTL)
	life := must(client.TimeToLive(ctx, lease.ID, v3.WithAttachedKeys()))
	tell("lease", life.GrantedTTL, fmt.Sprintf("%s", life.Keys), len(must(client.Leases(ctx)).Leases) > 0)
	must(client.Revoke(ctx, lease.ID))
	tell("revoked", must(client.Get(ctx, "lease/a")).Count, must(client.TimeToLive(ctx, lease.ID)).TTL)
	_, err := client.Revoke(ctx, lease.ID)
	tell("revoke again", err)
	_, err = client.KeepAliveOnce(ctx, lease.ID)
	tell("keep nothing alive", err)
}

func locksAndElections(client *v3.Client) {
	one, two := must(concurrency.NewSession(client)), must(concurrency.NewSession(client))
	mine, other := concurrency.NewMutex(one, "lock"), concurrency.NewMutex(two, "lock")
	check(mine.Lock(ctx))
	tell("locked", other.TryLock(ctx), must(client.Txn(ctx).If(mine.IsOwner()).Commit()).Succeeded)
	locked := make(chan error)
	go func() { locked <- other.Lock(ctx) }()
	check(mine.Unlock(ctx))
	tell("the next one", <-locked, other.Unlock(ctx))

	a, b := concurrency.NewElection(one, "election"), concurrency.NewElection(two, "election")
	_, err := a.Leader(ctx)
	tell("nobody leads", err)
	observed := a.Observe(ctx)
	leads := func(what string) { tell(what, string((<-observed).Kvs[0].Value)) }
	check(a.Campaign(ctx, "a"))
	leads("elected")
	elected := make(chan error)
	go func() { elected <- b.Campaign(ctx, "b") }()
	check(a.Proclaim(ctx, "still a"))
	leads("proclaimed")
	check(a.Resign(ctx))
	tell("the next leader", <-elected)
	leads("elected")
	tell("not the leader", a.Proclaim(ctx, "c"))
	check(one.Close())
	check(two.Close())

	increment := func(stm concurrency.STM) error {
		stm.Put("count", stm.Get("count")+"+")
		return nil
	}
	counted := make(chan error)
	for range 4 {
		go func() {
			_, err := concurrency.NewSTM(client, increment)
			counted <- err
		}()
	}
	tell("software transactions", <-counted, <-counted, <-counted, <-counted, texts(must(client.Get(ctx, "count")).Kvs))
}

func wrappers(client *v3.Client) {
	inside := namespace.NewKV(client.KV, "space/")
	must(inside.Put(ctx, "a", "1"))
	tell("namespace", texts(must(inside.Get(ctx, "a")).Kvs), texts(must(client.Get(ctx, "space/a")).Kvs))
	cached, stop, err := leasing.NewKV(client, "leasing/")
	check(err)
	must(cached.Get(ctx, "space/a"))
	must(client.Put(ctx, "space/b", "2"))
	must(cached.Put(ctx, "space/a", "3"))
	tell("leasing", texts(must(cached.Get(ctx, "space/a")).Kvs), texts(must(client.Get(ctx, "space/a")).Kvs))
	stop()
	ordered := ordering.NewKV(client.KV, func(v3.Op, v3.OpResponse, int64) error { return errors.New("went back") })
	tell("ordering", texts(must(ordered.Get(ctx, "space/b")).Kvs))
	syncer := mirror.NewSyncer(client, "space/", 0)
	base, failed := syncer.SyncBase(ctx)
	for part := range base {
		tell("mirror", texts(part.Kvs))
	}
	tell("mirrored", <-failed)
}

func users(client *v3.Client) {
	must(client.RoleAdd(ctx, "app"))
	must(client.RoleGrantPermission(ctx, "app", "app/", "app0", v3.PermissionType(v3.PermReadWrite)))
	must(client.UserAdd(ctx, "root", "r"))
	must(client.UserAdd(ctx, "ann", "a"))
	must(client.UserGrantRole(ctx, "ann", "app"))
	_, err := client.AuthEnable(ctx)
	tell("no root role", err)
	must(client.UserGrantRole(ctx, "root", "root"))
	must(client.AuthEnable(ctx))
	_, err = client.Put(ctx, "app/a", "x")
	tell("nobody", err)
	_, err = v3.New(v3.Config{Endpoints: endpoints, Username: "ann", Password: "b", Logger: zap.NewNop()})
	tell("a wrong password", err)
	// Other members learn of a token a moment later, and a watch is not tried again.
	ann, root := connect(endpoints[:1], "ann", "a"), connect(endpoints[:1], "root", "r")
	revision := must(ann.Put(ctx, "app/a", "x")).Header.Revision
	tell("ann", take(ann.Watch(ctx, "app/", v3.WithPrefix(), v3.WithRev(revision)), 1))
	_, err = ann.Get(ctx, "b")
	tell("not ann's", err)
	tell("not for ann to watch", take(ann.Watch(ctx, "b"), 1))
	tell("users", must(root.UserList(ctx)).Users, must(root.UserGet(ctx, "ann")).Roles, must(root.AuthStatus(ctx)).Enabled)
	must(root.UserChangePassword(ctx, "ann", "new"))
	// The client logs in again with the old password.
	_, err = ann.Get(ctx, "app/a")
	tell("after a new password", err)
	must(root.AuthDisable(ctx))
	must(client.UserDelete(ctx, "root"))
	must(client.UserDelete(ctx, "ann"))
	must(client.RoleDelete(ctx, "app"))
	check(ann.Close())
	check(root.Close())
}

// loss watches and writes while the leader is killed and comes back, and holds a lock all the while.
func loss(client *v3.Client) {
	session := must(concurrency.NewSession(client, concurrency.WithTTL(30)))
	mutex := concurrency.NewMutex(session, "held")
	check(mutex.Lock(ctx))
	watch := client.Watch(ctx, "loss/", v3.WithPrefix(), v3.WithCreatedNotify())
	<-watch
	written := []string{}
	for i := range 40 {
		switch i {
		case 10:
			order("kill the leader")
		case 30:
			order("start it again")
		}
		key := fmt.Sprintf("loss/%02d", i)
		written = append(written, "PUT "+key+"= (-)")
		for {
			// A write that was on its way to the lost leader is answered after 7 s.
			limited, stop := context.WithTimeout(ctx, 2*time.Second)
			_, err := client.Txn(limited).If(v3.Compare(v3.CreateRevision(key), "=", 0)).Then(v3.OpPut(key, "")).Commit()
			stop()
			if err == nil {
				break
			}
			fmt.Fprintln(os.Stderr, "retries after", err)
			check(ctx.Err())
		}
	}
	seen := take(watch, len(written))
	if slices.Equal(seen, written) {
		seen = []string{"everything"}
	}
	tell("seen while the leader was lost", seen)
	tell("still locked", must(client.Txn(ctx).If(mutex.IsOwner()).Commit()).Succeeded, mutex.Unlock(ctx), session.Close())
}
