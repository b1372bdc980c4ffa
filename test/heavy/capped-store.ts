/** A store whose processes each run in a memory cgroup, where the kernel kills one that needs more. */

export interface Addresses {
  readonly rest: string;
  readonly grpc: string;
  readonly etcd: string;
}

/** The addresses may change with a restart. */
export interface CappedStore extends Addresses {
  /** Describes each process that has ended by itself, with the end of its log. */
  readonly deaths: readonly string[];
  /** Kills all services at once, and starts them again. */
  restart(): Promise<void>;
}
