# The routes of traefik.yaml. List every gateway below `servers`.
http:
  routers:
    kvstore-grpc:
      rule: HeaderRegexp(`Content-Type`, `^application/grpc`)
      priority: 2
      service: kvstore-grpc
    kvstore:
      rule: PathPrefix(`/`)
      priority: 1
      service: kvstore
  services:
    kvstore-grpc:
      loadBalancer:
        servers:
          - url: h2c://127.0.0.1:9090
        healthCheck: { mode: grpc, interval: 2s }
    kvstore:
      loadBalancer:
        servers:
          - url: http://127.0.0.1:8080
        healthCheck: { path: /readyz, interval: 2s }
