/** A system under load, whatever it is made of: how to ask it, where, and what its processes are. */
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
  /** What it is, for the report: product, version, members. */
  readonly title: string;
  readonly dialect: Dialect;
  /** It has TLS, and asks each request for this. */
  readonly shown?: Shown | undefined;
  /** Everything that runs for it now. */
  processes(): readonly NamedProcess[];
  /** What each process is now, by its name: `leader`, `follower`, `follower storage`. */
  roles?(): Promise<ReadonlyMap<string, string>>;
  /** In its JavaScript threads. */
  readonly probes?: Probes;
  /** Where load goes now. */
  endpoints(): Promise<Endpoints>;
  /** Its Prometheus pages that count requests. */
  metricsUrls(): readonly string[];
}
