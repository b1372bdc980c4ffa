package kvstore

import (
	"context"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
)

// A gateway that refuses a client certificate also closes the connection before it speaks HTTP/2.
func TestWriteWithoutAConnectionFailsForCertain(t *testing.T) {
	client, _ := connectWith(t, grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) {
		ours, theirs := net.Pipe()
		go func() {
			io.CopyN(io.Discard, theirs, 1)
			theirs.Close()
		}()
		return ours, nil
	}))
	ctx, cancel := context.WithTimeout(context.Background(), 200*time.Millisecond)
	defer cancel()
	if err := client.Put(ctx, "a", 1); err == nil || errors.Is(err, ErrCommitUnknown) {
		t.Error(err)
	}
}

// droppable loses what is written to it once it is dropped.
type droppable struct {
	net.Conn
	isDropped int32
}

func (c *droppable) Write(bytes []byte) (int, error) {
	if atomic.LoadInt32(&c.isDropped) == 1 {
		return len(bytes), nil
	}
	return c.Conn.Write(bytes)
}

func TestSilentlyDroppedConnectionIsReplaced(t *testing.T) {
	t.Parallel()
	opened := make(chan *droppable, 8)
	client, ctx := connectWith(t, grpc.WithContextDialer(func(_ context.Context, address string) (net.Conn, error) {
		plain, err := net.Dial("tcp", address)
		connection := &droppable{Conn: plain}
		opened <- connection
		return connection, err
	}))
	must(t, client.Put(ctx, "a", 1))
	atomic.StoreInt32(&(<-opened).isDropped, 1)
	short, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	if err := client.Put(short, "a", 2); !errors.Is(err, ErrCommitUnknown) {
		t.Error(err)
	}
	must(t, client.Put(ctx, "a", 3))
}
