package kvstore

import (
	"context"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/peer"
)

// keepAlive replaces a connection that was dropped without a reset, which gRPC would otherwise use for many minutes. The
// first call after ten seconds of silence sends a ping. gRPC allows no shorter time.
var keepAlive = grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 3 * time.Second})

// delivery records whether the requests of one try have had a connection. A program's interceptor may send several, or none.
type delivery struct{ sent, unsent int32 }

type deliveryKey struct{}

// isUnsent is true only if it is certain that no gateway has received a request.
func (d *delivery) isUnsent() bool {
	return atomic.LoadInt32(&d.unsent) > 0 && atomic.LoadInt32(&d.sent) == 0
}

// recordDelivery must be the innermost interceptor. gRPC names the peer only of a call that has opened a stream.
func recordDelivery(ctx context.Context, method string, request, reply interface{}, connection *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	record, isWanted := ctx.Value(deliveryKey{}).(*delivery)
	if !isWanted {
		return invoke(ctx, method, request, reply, connection, options...)
	}
	var reached peer.Peer
	err := invoke(ctx, method, request, reply, connection, append([]grpc.CallOption{grpc.Peer(&reached)}, options...)...)
	if err != nil && reached.Addr == nil {
		atomic.AddInt32(&record.unsent, 1)
	} else {
		atomic.AddInt32(&record.sent, 1)
	}
	return err
}
