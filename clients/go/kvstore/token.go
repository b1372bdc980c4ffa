package kvstore

import (
	"context"

	"google.golang.org/grpc"
)

// WithToken is an option of NewClient, for a store that asks for a token. The function is called before each request, so that the
// token can change while the client is used. Without an option for TLS, the token can be read on the way.
func WithToken(token func(context.Context) (string, error)) grpc.DialOption {
	if token == nil {
		return nil
	}
	return tokenOption{grpc.WithPerRPCCredentials(tokenSource(token))}
}

// tokenOption does not say whether connections are encrypted.
type tokenOption struct{ grpc.DialOption }

func saysNothingOfTLS(options []grpc.DialOption) bool {
	for _, option := range options {
		if _, ok := option.(tokenOption); !ok {
			return false
		}
	}
	return true
}

type tokenSource func(context.Context) (string, error)

func (source tokenSource) GetRequestMetadata(ctx context.Context, _ ...string) (map[string]string, error) {
	token, err := source(ctx)
	if err != nil {
		return nil, err
	}
	return map[string]string{"authorization": "Bearer " + token}, nil
}

func (tokenSource) RequireTransportSecurity() bool { return false }
