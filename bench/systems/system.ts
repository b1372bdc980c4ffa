/** The interface of a system under load: its request dialect, endpoints and processes. */
import type { Probes } from '../measure/probes.ts';
import type { NamedProcess } from '../measure/process-usage.ts';
import type { Dialect } from './dialect.ts';
import type { Shown } from './security.ts';

export interface Endpoints {
  /** `http://address:port`, or https */
  readonly http: string;
  /** `address:port` */
  readonly grpc: string;
  /** The URL of our etcd port, if it is on. */
  readonly etcd?: string;
}

export interface System {
  readonly name: string;
  /** A description for the report: product, version, members. */
  readonly title: string;
  readonly dialect: Dialect;
  /** The credentials for each request. If set, the system also uses TLS. */
  readonly shown?: Shown | undefined;
  /** The system's currently running processes. */
  processes(): readonly NamedProcess[];
  /** The current role of each process, by process name: `leader`, `follower`, `follower storage`. */
  roles?(): Promise<ReadonlyMap<string, string>>;
  /** The probes in the system's JavaScript threads. */
  readonly probes?: Probes;
  /** The endpoints that should currently receive the load. */
  endpoints(): Promise<Endpoints>;
  /** The URLs of the Prometheus pages that count requests. */
  metricsUrls(): readonly string[];
  /** The merges of segments that one storage has finished. */
  merges?(): Promise<number>;
}
