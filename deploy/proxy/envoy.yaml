# Envoy in front of KVStore, with clients that log in by SPIFFE ID. docs/reference/proxy.md explains it.
# This file has not been run: check it with `envoy --mode validate -c envoy.yaml`.
#
# The gateway needs:
#   trusted_proxies: 127.0.0.1
#   trusted_proxy_headers: [x-forwarded-for, x-forwarded-client-cert]
static_resources:
  listeners:
    - name: kvstore
      address:
        socket_address: { address: 0.0.0.0, port_value: 8443 }
      filter_chains:
        - transport_socket:
            name: envoy.transport_sockets.tls
            typed_config:
              '@type': type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.DownstreamTlsContext
              require_client_certificate: true
              common_tls_context:
                alpn_protocols: [h2, http/1.1]
                tls_certificates:
                  - certificate_chain: { filename: /etc/envoy/tls.crt }
                    private_key: { filename: /etc/envoy/tls.key }
                validation_context:
                  trusted_ca: { filename: /etc/envoy/ca.crt }
          filters:
            - name: envoy.filters.network.http_connection_manager
              typed_config:
                '@type': type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
                stat_prefix: kvstore
                # The path is the key.
                normalize_path: false
                merge_slashes: false
                path_with_escaped_slashes_action: KEEP_UNCHANGED
                # Appends the client's address to x-forwarded-for.
                use_remote_address: true
                # Replaces any x-forwarded-client-cert of the client.
                forward_client_cert_details: SANITIZE_SET
                set_current_client_cert_details: { uri: true }
                # A watch may be silent for an hour (progress_ms).
                stream_idle_timeout: 3660s
                upgrade_configs:
                  - upgrade_type: websocket
                route_config:
                  virtual_hosts:
                    - name: kvstore
                      domains: ['*']
                      # No timeout: the default of 15 s ends watches, and the store limits other requests itself.
                      # No retry_policy: a write without an answer may have been applied.
                      routes:
                        - match: { prefix: /, grpc: {} }
                          route: { cluster: kvstore-grpc, timeout: 0s }
                        - match: { prefix: / }
                          route: { cluster: kvstore, timeout: 0s }
                http_filters:
                  - name: envoy.filters.http.router
                    typed_config:
                      '@type': type.googleapis.com/envoy.extensions.filters.http.router.v3.Router
  clusters:
    - name: kvstore
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
          '@type': type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
          # Below the gateway's max_idle_time of 75 s.
          common_http_protocol_options: { idle_timeout: 60s }
          explicit_http_config: { http_protocol_options: {} }
      health_checks:
        - http_health_check: { path: /readyz }
          timeout: 2s
          interval: 2s
          unhealthy_threshold: 2
          healthy_threshold: 1
      load_assignment:
        cluster_name: kvstore
        endpoints:
          - lb_endpoints:
              - endpoint: { address: { socket_address: { address: 127.0.0.1, port_value: 8080 } } }
    - name: kvstore-grpc
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
          '@type': type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
          # Below the gateway's max_idle_time of 30 min.
          common_http_protocol_options: { idle_timeout: 600s }
          explicit_http_config: { http2_protocol_options: {} }
      health_checks:
        - grpc_health_check: {}
          timeout: 2s
          interval: 2s
          unhealthy_threshold: 2
          healthy_threshold: 1
      load_assignment:
        cluster_name: kvstore-grpc
        endpoints:
          - lb_endpoints:
              - endpoint: { address: { socket_address: { address: 127.0.0.1, port_value: 9090 } } }
