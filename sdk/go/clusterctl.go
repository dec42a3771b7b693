// Package clusterctl gives a test its own etcd cluster, which it can break and heal.
//
//	c := clusterctl.Start(t)
//	c.Fault("kill leader")
//	c.NewLeader()
//
// It runs the program clusterctl from the PATH, or the one that CLUSTERCTL_PROGRAM names.
package clusterctl

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"testing"
)

// Options are the fields of a request, as docs/reference/session.md lists them: Options{"members": 5}.
// A time is a [time.Duration], or a string such as "5s". An unknown name fails the test,
// and so does a [time.Duration] inside "flags".
type Options map[string]any

// A Member is one etcd of the cluster.
type Member struct {
	Name     string
	Endpoint string // the URL for clients
	DataDir  string // empty if it is not known
}

// A Leader is the member that leads in a term.
type Leader struct {
	Member
	Term uint64
}

// Certificates are the paths of the PEM files that a client needs.
type Certificates struct {
	CACert, Cert, Key string
}

// A Fault is the outcome of [Cluster.Fault].
type Fault struct {
	ID      string   // empty if nothing was injected, as by "move-leader"
	Targets []string // the names of the processes that it hit
	Text    string   // what happened, for people
}

// A Cluster belongs to the test that started it. All methods but [Cluster.Call] end that test with
// Fatal if they fail, so call them from its goroutine. The fields change only if the members do.
type Cluster struct {
	Endpoints []string // the client URLs of all members
	Members   []Member
	TLS       *Certificates     // nil without the option "tls"
	Env       map[string]string // variables that lead other programs to this cluster

	t       testing.TB
	session *session
}

// Start returns a new cluster, by default of three members, once it has a leader. The cluster ends
// with the test, even if the test is killed. A test that fails logs a summary of what happened.
//
// Warnings go to standard error. Unless "failOnWarnings" is false, they also fail the test, at the
// next [Cluster.Reset] or at its end.
func Start(t testing.TB, options ...Options) *Cluster {
	t.Helper()
	s, err := openSession()
	if err != nil {
		t.Fatalf("clusterctl: %v", err)
	}
	c := &Cluster{t: t, session: s}
	t.Cleanup(c.close)
	c.must("start", nil, options...)
	t.Cleanup(c.logIfFailed)
	return c
}

// Fault injects a fault, given as the words after "clusterctl fault", and waits for its effect.
func (c *Cluster) Fault(words string) (fault Fault) {
	c.t.Helper()
	c.must("fault", &fault, Options{"fault": words})
	return fault
}

// During injects a fault, calls f, and heals the fault. It fails if the fault had no effect,
// because f has proved nothing then.
func (c *Cluster) During(words string, f func(Fault)) {
	c.t.Helper()
	fault := c.Fault(words)
	f(fault)
	c.must("heal", nil, Options{"id": fault.ID})
}

// Heal heals all faults.
func (c *Cluster) Heal() {
	c.t.Helper()
	c.must("heal", nil)
}

// Leader waits for a leader that a quorum follows. The option "within" is 10 s by default.
func (c *Cluster) Leader(options ...Options) (leader Leader) {
	c.t.Helper()
	c.must("leader", &leader, options...)
	return leader
}

// NewLeader is like [Cluster.Leader], but the leader must have been elected after the last fault or,
// without a fault, after the first leader.
func (c *Cluster) NewLeader(options ...Options) (leader Leader) {
	c.t.Helper()
	c.must("new-leader", &leader, options...)
	return leader
}

// CaughtUp waits until every running member has applied what is committed now.
func (c *Cluster) CaughtUp(options ...Options) {
	c.t.Helper()
	c.must("caught-up", nil, options...)
}

// Reset heals all faults, and deletes all keys, leases, users and roles. Clients stay connected.
// If authentication is on, it needs the option "rootPassword".
func (c *Cluster) Reset(options ...Options) {
	c.t.Helper()
	c.must("reset", nil, options...)
}

// AcceptWarnings keeps the warnings with these codes from failing the test, until the next [Cluster.Reset].
func (c *Cluster) AcceptWarnings(codes ...string) {
	c.t.Helper()
	c.must("accept-warnings", nil, Options{"codes": append([]string{}, codes...)})
}

// Log returns what a process has written since the cluster was started.
func (c *Cluster) Log(name string) (log string) {
	c.t.Helper()
	c.must("log", &log, Options{"name": name})
	return log
}

// Call sends any request, and decodes its result into result unless that is nil. A refusal is an
// [*Error]. Any goroutine may call it; the requests are carried out one after the other.
func (c *Cluster) Call(command string, result any, options ...Options) error {
	c.t.Helper()
	c.session.mu.Lock()
	defer c.session.mu.Unlock()
	r, err := c.session.ask(command, result, options)
	// Without -v, go test hides the log of a test that passes.
	for _, q := range r.Qualifiers {
		fmt.Fprintf(os.Stderr, "clusterctl: %s: %s\n", c.t.Name(), q)
	}
	// Other goroutines may be reading the fields, so they are not written in vain.
	if now := r.Cluster; now != nil && !(slices.Equal(c.Members, now.Members) && maps.Equal(c.Env, now.Env)) {
		c.Endpoints, c.Members, c.TLS, c.Env = now.Endpoints, now.Members, now.TLS, now.Env
	}
	return err
}

func (c *Cluster) must(command string, result any, options ...Options) {
	c.t.Helper()
	if err := c.Call(command, result, options...); err != nil {
		c.t.Fatalf("clusterctl: %s: %v", command, err)
	}
}

// close returns when nothing of the cluster is left. Errorf keeps the test's own errors.
func (c *Cluster) close() {
	// Any other error means that the session is over already.
	var refusal *Error
	if err := c.Call("close", nil); errors.As(err, &refusal) && refusal.Code == "inconclusive" {
		c.t.Errorf("clusterctl: %v", err)
	}
	c.session.wait()
}

func (c *Cluster) logIfFailed() {
	if !c.t.Failed() {
		return
	}
	var lines string
	if err := c.Call("summary", &lines); err != nil {
		lines = err.Error()
	}
	c.t.Logf("summary of the cluster:\n%s", lines)
}
