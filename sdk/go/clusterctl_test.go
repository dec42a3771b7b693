package clusterctl_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"clusterctl"
)

var patiently = clusterctl.Options{"within": time.Minute}

func TestEightClustersLoseTheirLeadersInParallel(t *testing.T) {
	for i := range 8 {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel()
			c := clusterctl.Start(t)
			c.During("kill leader", func(killed clusterctl.Fault) {
				if leader := c.NewLeader(patiently); leader.Name == killed.Targets[0] || leader.Term < 2 {
					t.Errorf("%+v leads after %+v", leader, killed)
				}
			})
		})
	}
}

func TestResetHealsAndEmpties(t *testing.T) {
	c := clusterctl.Start(t, clusterctl.Options{"members": 1})
	post(t, c.Endpoints[0]+"/v3/kv/put")
	c.Fault("kill etcd1")
	var refusal *clusterctl.Error
	if err := c.Call("leader", nil, clusterctl.Options{"within": time.Millisecond}); !errors.As(err, &refusal) || refusal.Code != "timed-out" {
		t.Errorf("waiting for a dead leader gave %v", err)
	}
	c.Reset()
	if found := post(t, c.Leader().Endpoint+"/v3/kv/range"); strings.Contains(found, "kvs") {
		t.Errorf("the key is still there: %s", found)
	}
}

func TestFailureShowsTheSummaryAndLeavesNoData(t *testing.T) {
	var dataDir string
	wantFailure(t, "etcd1 leads in term", func(t testing.TB) {
		c := clusterctl.Start(t, clusterctl.Options{"members": 1})
		dataDir = c.Members[0].DataDir
		c.Fault("kill nobody")
	})
	if _, err := os.Stat(dataDir); dataDir == "" || !os.IsNotExist(err) {
		t.Errorf("%q is left: %v", dataDir, err)
	}
}

func TestWarningFailsTheTestUnlessItIsAccepted(t *testing.T) {
	wantFailure(t, "[fault-already-over]", func(t testing.TB) {
		c := clusterctl.Start(t, clusterctl.Options{"members": 1})
		c.During("restart etcd1", func(clusterctl.Fault) {})
	})
	c := clusterctl.Start(t, clusterctl.Options{"members": 1})
	c.AcceptWarnings("fault-already-over")
	c.During("restart etcd1", func(clusterctl.Fault) {})
}

func TestStartLeavesNoGoroutine(t *testing.T) {
	clusterctl.Start(t, clusterctl.Options{"members": 1, "readyWithin": time.Minute})
	stacks := make([]byte, 1<<20)
	if all := string(stacks[:runtime.Stack(stacks, true)]); strings.Contains(all, "os/exec") {
		t.Errorf("a leak check would report one of these:\n%s", all)
	}
}

func TestDurationInFlagsIsRefused(t *testing.T) {
	for _, flags := range []any{
		clusterctl.Options{"election-timeout": time.Second},
		map[string]time.Duration{"election-timeout": time.Second},
	} {
		wantFailure(t, "flags.election-timeout: a time.Duration", func(t testing.TB) {
			clusterctl.Start(t, clusterctl.Options{"members": 1, "flags": flags})
		})
	}
}

func TestMissingOrOtherProgramSaysHowToInstall(t *testing.T) {
	for _, program := range []string{"no-such-clusterctl", "false", "echo"} {
		t.Setenv("CLUSTERCTL_PROGRAM", program)
		wantFailure(t, "installing.md", func(t testing.TB) { clusterctl.Start(t) })
	}
}

// post sends a request about the key "a" to the JSON gateway, and returns the answer.
func post(t *testing.T, url string) string {
	t.Helper()
	response, err := http.Post(url, "application/json", strings.NewReader(`{"key":"YQ=="}`))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s, %v", url, body, err)
	}
	return string(body)
}

// wantFailure runs a test that must fail with this text in its output.
func wantFailure(t *testing.T, text string, test func(testing.TB)) {
	t.Helper()
	var r recorder
	t.Run("failing", func(t *testing.T) {
		r.TB = t
		done := make(chan struct{})
		go func() {
			defer close(done)
			test(&r)
		}()
		<-done
	})
	if !r.failed || !strings.Contains(r.output, text) {
		t.Errorf("want a failure with %q, got failed=%v with %q", text, r.failed, r.output)
	}
}

// A recorder keeps a failure from the real test.
type recorder struct {
	testing.TB
	failed bool
	output string
}

func (r *recorder) Failed() bool { return r.failed }

func (r *recorder) Logf(format string, args ...any) { r.output += fmt.Sprintf(format, args...) }

func (r *recorder) Errorf(format string, args ...any) {
	r.Logf(format, args...)
	r.failed = true
}

func (r *recorder) Fatalf(format string, args ...any) {
	r.Logf(format, args...)
	r.failed = true
	runtime.Goexit()
}
