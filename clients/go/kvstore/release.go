package kvstore

import (
	"context"
	"path"

	"google.golang.org/grpc"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
)

// A gateway names its release in the trailer of a health check, from 0.7.0 on.
const releaseKey = "kv-release"

// changedOperations have another meaning at an older gateway: it would ignore the fields that it does not know, and remove
// limits, keys or unsent writes that this release keeps.
var changedOperations = map[string]bool{
	"ActiveRemove":     true,
	"EncryptionReseal": true,
	"FolderQuotaSet":   true,
	"LimitSet":         true,
	"QuotaSet":         true,
	"Restore":          true,
	"RoleSet":          true,
	"SetRetention":     true,
	"UserSet":          true,
}

// guardedConnection does not send a changed operation to an older gateway, nor a write with a message, which it would drop.
type guardedConnection struct{ grpc.ClientConnInterface }

func (c guardedConnection) Invoke(ctx context.Context, method string, request, reply interface{}, options ...grpc.CallOption) error {
	if operation := path.Base(method); changedOperations[operation] || hasMessage(request) {
		var trailer metadata.MD
		health := grpc_health_v1.NewHealthClient(c.ClientConnInterface)
		if _, err := health.Check(ctx, &grpc_health_v1.HealthCheckRequest{}, grpc.Trailer(&trailer)); err != nil {
			return err
		}
		if len(trailer.Get(releaseKey)) == 0 {
			return invalid("%s was not sent, because the gateway is older than this client: upgrade the gateway", operation)
		}
	}
	return c.ClientConnInterface.Invoke(ctx, method, request, reply, options...)
}

func hasMessage(request interface{}) bool {
	write, takesMessage := request.(interface{ GetMessage() string })
	return takesMessage && write.GetMessage() != ""
}
