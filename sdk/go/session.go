package clusterctl

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"reflect"
	"sync"
	"time"
)

const howToInstall = `Run "npm install" in a clone of clusterctl and put its folder bin on the PATH, or unpack the
archive, which needs no Node (docs/guides/installing.md). CLUSTERCTL_PROGRAM can name the program instead.
The clusterctl of the Kubernetes Cluster API is a different program.`

// An Error is the answer to a request that failed.
type Error struct {
	Code    string // such as "timed-out"; docs/reference/session.md lists them
	Message string
}

func (e *Error) Error() string { return e.Message }

// A session is a running "clusterctl session". It ends when its input closes, and so with this process.
type session struct {
	mu          sync.Mutex // held from a request to its reply
	process     *exec.Cmd
	requests    io.Writer
	replies     *json.Decoder
	stderr      *os.File // unlinked; a buffer would need a goroutine, which leak checks report
	hasAnswered bool
}

type reply struct {
	OK          bool
	Code, Error string
	Result      json.RawMessage
	Cluster     *Cluster
	Qualifiers  []qualifier
}

// A qualifier is a blocker, a warning or a hint (docs/reference/verdicts.md#warnings).
type qualifier struct {
	Level, Code, Text, Place string
}

func (q qualifier) String() string {
	if q.Place != "" {
		return fmt.Sprintf("%s: %s: %s [%s]", q.Level, q.Place, q.Text, q.Code)
	}
	return fmt.Sprintf("%s: %s [%s]", q.Level, q.Text, q.Code)
}

func openSession() (_ *session, err error) {
	s := &session{process: exec.Command(cmp.Or(os.Getenv("CLUSTERCTL_PROGRAM"), "clusterctl"), "session")}
	if s.stderr, err = os.CreateTemp("", "clusterctl-stderr-"); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			_ = s.stderr.Close()
		}
	}()
	if err := os.Remove(s.stderr.Name()); err != nil {
		return nil, err
	}
	s.process.Stderr = s.stderr
	stdin, err := s.process.StdinPipe()
	if err != nil {
		return nil, err
	}
	stdout, err := s.process.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := s.process.Start(); err != nil {
		return nil, fmt.Errorf("%w\n%s", err, howToInstall)
	}
	s.requests, s.replies = stdin, json.NewDecoder(stdout)
	return s, nil
}

// ask sends a request and waits for its reply. The caller holds mu.
func (s *session) ask(command string, result any, options []Options) (r reply, err error) {
	fields := request(command, options)
	if err := checkFlags(fields["flags"]); err != nil {
		return r, err
	}
	line, err := json.Marshal(fields)
	if err != nil {
		return r, err
	}
	if _, err := s.requests.Write(append(line, '\n')); err != nil {
		return r, s.abandon(err)
	}
	if err := s.replies.Decode(&r); err != nil {
		return r, s.abandon(err)
	}
	s.hasAnswered = true
	if !r.OK {
		return r, &Error{Code: r.Code, Message: r.Error}
	}
	if result == nil {
		return r, nil
	}
	return r, json.Unmarshal(r.Result, result)
}

func request(command string, options []Options) Options {
	fields := Options{"command": command}
	for _, some := range options {
		for name, value := range some {
			if duration, ok := value.(time.Duration); ok {
				value = duration.String()
			}
			fields[name] = value
		}
	}
	return fields
}

// checkFlags refuses a duration in any type of map, because JSON would turn it into nanoseconds.
func checkFlags(flags any) error {
	const reason = `is ambiguous, because the flags of etcd differ in their units: ` +
		`pass the value as etcd takes it, such as 1000 for election-timeout, or "5s" for grpc-keepalive-timeout`
	value := reflect.ValueOf(flags)
	if value.Kind() != reflect.Map {
		return nil
	}
	for _, name := range value.MapKeys() {
		if _, ok := value.MapIndex(name).Interface().(time.Duration); ok {
			return &Error{Code: "bad-request", Message: fmt.Sprintf("flags.%v: a time.Duration %s", name, reason)}
		}
	}
	return nil
}

// abandon ends a program that does not answer, and returns an error with what it has said.
func (s *session) abandon(cause error) error {
	// Both fail if it has ended already.
	_ = s.process.Process.Kill()
	_ = s.process.Wait()
	stderr, _ := io.ReadAll(io.NewSectionReader(s.stderr, 0, math.MaxInt64)) // empty once the file is closed
	message := fmt.Sprintf("%s gave no answer (%v)\n%s", s.process, cause, stderr)
	if !s.hasAnswered {
		message += howToInstall
	}
	return &Error{Code: "closed", Message: message}
}

// wait returns when the session has ended. Its exit code only repeats earlier errors.
func (s *session) wait() {
	s.mu.Lock()
	defer s.mu.Unlock()
	_ = s.process.Wait()
	_ = s.stderr.Close()
}
