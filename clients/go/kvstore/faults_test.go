package kvstore

import (
	"context"
	"errors"
	"os"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"

	"kvstore/kvstorepb"
)

func connectWith(t *testing.T, options ...grpc.DialOption) (*Client, context.Context) {
	namespace := connect(t).namespace
	client, err := NewClient([]string{os.Getenv("KVSTORE_GRPC")}, append(options, grpc.WithInsecure())...)
	must(t, err)
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	t.Cleanup(func() { cancel(); client.Close() })
	return client.Namespace(namespace), ctx
}

// replacingAnswers sends each call to the node, and replaces the first answers by these errors.
func replacingAnswers(faults ...error) grpc.DialOption {
	return grpc.WithUnaryInterceptor(func(ctx context.Context, method string, request, reply interface{}, connection *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
		err := invoke(ctx, method, request, reply, connection, options...)
		if len(faults) > 0 {
			err, faults = faults[0], faults[1:]
		}
		return err
	})
}

func storeError(code string, wait time.Duration) error {
	answer, _ := status.New(codes.Unknown, "").WithDetails(&errdetails.ErrorInfo{Reason: code}, &errdetails.RetryInfo{RetryDelay: durationpb.New(wait)})
	return answer.Err()
}

var errLostAnswer = status.Error(codes.Unavailable, "connection reset")

func TestRefusedRetryLeavesTheOutcomeUnknown(t *testing.T) {
	for _, refusal := range []error{
		status.Error(codes.PermissionDenied, "403"),
		status.Error(codes.Unimplemented, "404"),
		storeError("PERMISSION_DENIED", 0),
		storeError("RATE_LIMITED", time.Hour),
	} {
		client, ctx := connectWith(t, replacingAnswers(errLostAnswer, refusal))
		if err := client.Put(ctx, "a", 1); !errors.Is(err, ErrCommitUnknown) {
			t.Error(refusal, err)
		}
	}
}

func TestInternalErrorLeavesTheOutcomeUnknown(t *testing.T) {
	client, ctx := connectWith(t, replacingAnswers(storeError("INTERNAL", 0)))
	if err := client.Put(ctx, "a", 1); !errors.Is(err, ErrCommitUnknown) {
		t.Error(err)
	}
}

func TestCancelledWriteIsUnknownOnlyIfItMayHaveBeenApplied(t *testing.T) {
	for answer, isUnknown := range map[error]bool{
		status.Error(codes.Canceled, ""): true,
		errLostAnswer:                    true,
		storeError("NO_LEADER", 0):       false,
	} {
		ctx, cancel := context.WithCancel(context.Background())
		client, _ := connectWith(t, grpc.WithUnaryInterceptor(func(context.Context, string, interface{}, interface{}, *grpc.ClientConn, grpc.UnaryInvoker, ...grpc.CallOption) error {
			cancel()
			return answer
		}))
		if err := client.Put(ctx, "a", 1); !errors.Is(err, context.Canceled) || errors.Is(err, ErrCommitUnknown) != isUnknown {
			t.Error(answer, err)
		}
		if err := client.Put(ctx, "a", 1); err != context.Canceled {
			t.Error("cancelled before it was sent:", err)
		}
	}
}

func TestRememberedOutcomeIsFinal(t *testing.T) {
	faults := []error{status.Error(codes.Internal, "RST_STREAM"), status.Error(codes.Unknown, "500"), status.Error(codes.ResourceExhausted, "429")}
	for revision, expected := range []error{nil, ErrConditionFailed} {
		client, ctx := connectWith(t, replacingAnswers(faults...))
		if err := client.Put(ctx, "a", 1, WithIfRevision(uint64(revision))); !errors.Is(err, expected) {
			t.Error(err)
		}
	}
}

func TestRequestThatCannotBeEncodedIsNotRetried(t *testing.T) {
	client, ctx := connectWith(t)
	if err := client.Put(ctx, "\xff", 1); errorOf(err).Retryable() {
		t.Error(err)
	}
}

func TestBatchGetAboveTheRateLimit(t *testing.T) {
	client, ctx := connectWith(t)
	keys, change := make([]string, 150), client.NewTransaction()
	for i := range keys {
		keys[i] = strconv.Itoa(i)
		change.Put(keys[i], i)
	}
	must(t, change.Commit(ctx))
	_, err := client.API().LimitSet(ctx, &kvstorepb.LimitSetRequest{Namespace: client.namespace, RequestsPerSecond: 100})
	must(t, err)
	if entries, err := client.BatchGet(ctx, keys); len(entries) != len(keys) {
		t.Error(entries, err)
	}
}

// resetStream fails after its first message, as when a proxy loses its gateway.
type resetStream struct {
	grpc.ClientStream
	hasAnswered bool
}

func (s *resetStream) RecvMsg(message interface{}) error {
	if s.hasAnswered {
		return status.Error(codes.Canceled, "RST_STREAM")
	}
	s.hasAnswered = true
	return s.ClientStream.RecvMsg(message)
}

func TestWatchOutlivesFaultsOfProxyAndTokenFunction(t *testing.T) {
	type personKey struct{}
	var calls int32
	hang := make(chan struct{})
	defer close(hang)
	token := func(ctx context.Context) (string, error) {
		switch atomic.AddInt32(&calls, 1) {
		case 2:
			return "", errors.New("the issuer is down")
		case 3:
			<-hang
		}
		return ctx.Value(personKey{}).(string), nil
	}
	resetFirst := grpc.WithStreamInterceptor(func(ctx context.Context, description *grpc.StreamDesc, connection *grpc.ClientConn, method string, open grpc.Streamer, options ...grpc.CallOption) (grpc.ClientStream, error) {
		stream, err := open(ctx, description, connection, method, options...)
		if atomic.LoadInt32(&calls) == 1 {
			stream = &resetStream{ClientStream: stream}
		}
		return stream, err
	})
	client, ctx := connectWith(t, resetFirst, grpc.WithPerRPCCredentials(tokenSource{token, time.Second}))
	watcher := client.Watch(context.WithValue(ctx, personKey{}, "ann"), "")
	<-watcher.Ready()
	must(t, connect(t).Namespace(client.namespace).Put(ctx, "a", 1))
	if event := <-watcher.Events(); event.Key != "a" {
		t.Fatal(watcher.Err())
	}
	client.Close()
	if _, open := <-watcher.Events(); open || watcher.Err() == nil {
		t.Error("the watch outlived its client")
	}
}

func TestWatchThatResumesWithinRevisionRepeatsNoChange(t *testing.T) {
	client, ctx := connectWith(t, replacingAnswers(status.Error(codes.Unimplemented, "404")))
	watcher := client.Watch(ctx, "")
	<-watcher.Ready()
	writer := connect(t).Namespace(client.namespace)
	change := writer.NewTransaction()
	change.Put("a", 1)
	change.Put("b", make([]byte, 400_000))
	must(t, change.Commit(ctx))
	must(t, writer.Put(ctx, "c", 1))
	for _, key := range []string{"a", "b", "c"} {
		if event := <-watcher.Events(); event.Key != key {
			t.Fatal(key, event.Key, watcher.Err())
		}
	}
}
