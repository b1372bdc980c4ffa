package kvstore

import (
	"context"
	"fmt"
	"log"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
)

const (
	storeIDKey = "kv-store-id"
	// A gateway that does not answer delays the first call by this time, or by half of the call's.
	surveyMax = time.Second
	idsMax    = 16
	// A refusal can lead to a survey, and the next one to a region that the survey has missed.
	resendsMax = 2
)

// expectedStore keeps a client with several gateways in one store, by the rules of docs/reference/client-rules.md.
//
// A gateway reports the id of its store, then those of the regions that it mirrors or has mirrored. Two reports that share an
// id are related. Released gateways report nothing and serve every request.
type expectedStore struct {
	connections []*grpc.ClientConn

	mutex      sync.Mutex
	isSurveyed bool
	// Closed when the survey in progress has ended.
	surveying chan struct{}
	ids       []string
	// What gateways of other stores have reported since the last request was served.
	refusals map[int][]string
	warnings map[int]string
}

func newExpectedStore(connections []*grpc.ClientConn) *expectedStore {
	return &expectedStore{connections: connections, refusals: map[int][]string{}, warnings: map[int]string{}}
}

// named adds the store to the metadata of a call. The first call asks all gateways, and fails if they disagree.
func (s *expectedStore) named(ctx context.Context) (context.Context, error) {
	if err := s.survey(ctx); err != nil {
		return nil, err
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	// Only a gateway that cannot name its store serves "none".
	value := "none"
	if len(s.ids) > 0 {
		value = strings.Join(s.ids, ",")
	}
	return metadata.AppendToOutgoingContext(ctx, storeIDKey, value), nil
}

// survey returns nil when the context ends: the call then fails by itself.
func (s *expectedStore) survey(ctx context.Context) error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for !s.isSurveyed && s.surveying != nil {
		ended := s.surveying
		s.mutex.Unlock()
		select {
		case <-ended:
		case <-ctx.Done():
		}
		s.mutex.Lock()
		if ctx.Err() != nil {
			return nil
		}
	}
	if s.isSurveyed {
		return nil
	}
	s.surveying = make(chan struct{})
	s.mutex.Unlock()
	reports := s.askAll(ctx)
	s.mutex.Lock()
	close(s.surveying)
	s.surveying = nil
	// An incomplete survey must not decide for other calls.
	if ctx.Err() != nil {
		return nil
	}
	return s.decide(reports)
}

func (s *expectedStore) askAll(ctx context.Context) [][]string {
	limit := surveyMax
	if deadline, has := ctx.Deadline(); has && time.Until(deadline)/2 < limit {
		limit = time.Until(deadline) / 2
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	reports := make([][]string, len(s.connections))
	var asked sync.WaitGroup
	for gateway, connection := range s.connections {
		asked.Add(1)
		go func(gateway int, health grpc_health_v1.HealthClient) {
			defer asked.Done()
			var trailer metadata.MD
			// A gateway that fails reports nothing.
			_, _ = health.Check(ctx, &grpc_health_v1.HealthCheckRequest{}, grpc.Trailer(&trailer))
			reports[gateway] = idsIn(trailer)
		}(gateway, grpc_health_v1.NewHealthClient(connection))
	}
	asked.Wait()
	return reports
}

// decide needs the mutex.
func (s *expectedStore) decide(answers [][]string) error {
	// Why also refusals: a proxy may not pass health checks on.
	reports := s.refusals
	s.refusals = map[int][]string{}
	var stores []string
	for gateway, ids := range answers {
		if ids != nil {
			reports[gateway] = ids
		}
		if ids, has := reports[gateway]; has {
			stores = append(stores, s.connections[gateway].Target()+" serves "+ids[0])
		}
	}
	ids, isOne := commonStore(reports)
	if !isOne {
		return &Error{Code: ErrWrongStore.Code, Message: "the endpoints belong to unrelated stores: " + strings.Join(stores, ", ") +
			". Name only the gateways of one store. `kvstore status` with one endpoint shows what each holds"}
	}
	s.expect(ids)
	s.isSurveyed = true
	return nil
}

func (s *expectedStore) served() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if len(s.refusals) > 0 {
		s.refusals = map[int][]string{}
	}
}

// refused returns nil if the request may be sent to that gateway again at once.
func (s *expectedStore) refused(gateway int, ids []string) *Error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if areRelated(ids, s.ids) {
		s.expect(append(ids, s.ids...))
		return nil
	}
	s.refusals[gateway] = ids
	if len(s.ids) == 0 {
		s.isSurveyed = false
		return nil
	}
	if successor, isOne := commonStore(s.refusals); isOne && len(s.refusals) == len(s.connections) {
		s.warn(gateway, fmt.Sprintf("all endpoints now serve the store %s in place of %s", ids[0], s.ids[0]))
		s.expect(successor)
		return nil
	}
	message := fmt.Sprintf("%s serves the store %s, which is unrelated to %s, and is not used. "+
		"Correct the endpoints, or restart this program if the store was replaced", s.connections[gateway].Target(), ids[0], s.ids[0])
	s.warn(gateway, message)
	return &Error{Code: ErrWrongStore.Code, Message: message, isOfOneGateway: true}
}

func (s *expectedStore) expect(ids []string) {
	s.ids = nil
	for _, id := range ids {
		if len(s.ids) < idsMax && !areRelated([]string{id}, s.ids) {
			s.ids = append(s.ids, id)
		}
	}
	s.refusals = map[int][]string{}
}

func (s *expectedStore) warn(gateway int, message string) {
	if s.warnings[gateway] != message {
		s.warnings[gateway] = message
		log.Print("kvstore: ", message)
	}
}

func idsIn(trailer metadata.MD) []string {
	if values := trailer.Get(storeIDKey); len(values) > 0 {
		return strings.Split(values[0], ",")
	}
	return nil
}

func areRelated(some, others []string) bool {
	for _, one := range some {
		for _, other := range others {
			if one == other {
				return true
			}
		}
	}
	return false
}

// commonStore returns all ids of the reports, and false if some are not related, directly or through others.
func commonStore(reports map[int][]string) ([]string, bool) {
	var ids []string
	joined := map[int]bool{}
	for range reports {
		for gateway, each := range reports {
			if !joined[gateway] && (ids == nil || areRelated(each, ids)) {
				joined[gateway] = true
				ids = append(ids, each...)
			}
		}
	}
	return ids, len(joined) == len(reports)
}

// checkedConnection is the connection to one gateway, on which each call names the store.
type checkedConnection struct {
	store   *expectedStore
	gateway int
}

func (c checkedConnection) Invoke(ctx context.Context, method string, request, reply interface{}, options ...grpc.CallOption) error {
	for resends := 0; ; resends++ {
		named, err := c.store.named(ctx)
		if err != nil {
			return err
		}
		var trailer metadata.MD
		withTrailer := append([]grpc.CallOption{grpc.Trailer(&trailer)}, options...)
		err = c.store.connections[c.gateway].Invoke(named, method, request, reply, withTrailer...)
		if err == nil {
			c.store.served()
			return nil
		}
		if !isWrongStore(err, trailer) {
			return err
		}
		if refusal := c.store.refused(c.gateway, idsIn(trailer)); refusal != nil {
			return refusal
		}
		if resends == resendsMax {
			return err
		}
	}
}

func (c checkedConnection) NewStream(ctx context.Context, stream *grpc.StreamDesc, method string, options ...grpc.CallOption) (grpc.ClientStream, error) {
	named, err := c.store.named(ctx)
	if err != nil {
		return nil, err
	}
	opened, err := c.store.connections[c.gateway].NewStream(named, stream, method, options...)
	if err != nil {
		return nil, err
	}
	return checkedStream{opened, c}, nil
}

type checkedStream struct {
	grpc.ClientStream
	connection checkedConnection
}

func (s checkedStream) RecvMsg(message interface{}) error {
	err := s.ClientStream.RecvMsg(message)
	if err == nil || !isWrongStore(err, s.Trailer()) {
		return err
	}
	if refusal := s.connection.store.refused(s.connection.gateway, idsIn(s.Trailer())); refusal != nil {
		return refusal
	}
	return &Error{Code: "UNAVAILABLE", Message: "the client has learned the store of this gateway: open the stream again"}
}

func isWrongStore(err error, trailer metadata.MD) bool {
	return idsIn(trailer) != nil && errorOf(err).Is(ErrWrongStore)
}
