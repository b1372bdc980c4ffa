/**
 * The supervisor's control socket: one JSON line in, one JSON line out, over a Unix socket in a
 * directory that only its owner can access.
 *
 * A socket path is limited to 107 bytes, which a data directory can exceed. So the path is
 * relative, and the working directory is changed for the duration of the system call.
 */
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { crash } from '@kvstore/std';
import type { ClusterState } from '../files/cluster-file.ts';
import { CommandError } from '../command-error.ts';
import type { Build } from '../kept-build/copy-build.ts';

/**
 * The requests whose only argument is a required name. `node-added` and `gateway-added` complete an
 * addition, which is pending from its `add-node` or `add-gateway` request until then.
 */
const KINDS_WITH_NAME = [
  'start',
  'stop',
  'remove-node',
  'node-added',
  'remove-gateway',
  'gateway-added',
] as const;
type KindWithName = (typeof KINDS_WITH_NAME)[number];

export type ControlRequest =
  | { readonly kind: KindWithName; readonly name: string }
  /**
   * Adds a gateway. Without `name`, the request resumes a pending addition if there is one, and
   * otherwise uses the next free name.
   */
  | { readonly kind: 'add-gateway'; readonly name: string | undefined }
  /**
   * Adds a node. `replaces` names the node that the new one will replace, if any. Without `name`,
   * the request resumes a pending addition with the same `replaces` if there is one, and otherwise
   * uses the next free name.
   */
  | {
      readonly kind: 'add-node';
      readonly name: string | undefined;
      readonly replaces: string | undefined;
    }
  /**
   * Selects the build that later additions and `renew` requests will run. In a `Build`, `node` is
   * the Node.js executable, and `root` is the package root.
   */
  | ({ readonly kind: 'take-build' } & Build)
  /**
   * Restarts processes with the selected build. Stop and start are one request, so that an
   * interrupted command cannot leave them stopped.
   */
  | { readonly kind: 'renew'; readonly names: readonly string[] }
  | { readonly kind: 'status' };

export interface OutdatedProcesses {
  /** The processes that do not run the selected build yet. */
  readonly older: readonly string[];
  /**
   * The subset of `older` that the most recent `renew` restarted, with a previously selected build.
   * An upgrade stops at its first failure, so these are the processes that a failed upgrade may
   * have left not ready.
   */
  readonly last: readonly string[];
}

export type ControlReply =
  | {
      readonly kind: 'done';
      readonly state: ClusterState;
      /** The name of the node or gateway that was added. */
      readonly node?: string;
      readonly gateway?: string;
      /** Where a removed node's data is, as text. */
      readonly data?: string;
      readonly outdated?: OutdatedProcesses;
    }
  | { readonly kind: 'refused'; readonly reason: string };

const SOCKET_NAME = 'control.sock';
const LINE_BYTES_MAX = 1024 * 1024;

export class ControlServer {
  readonly #directory: string;
  readonly #server: Server;

  private constructor(directory: string, server: Server) {
    this.#directory = directory;
    this.#server = server;
  }

  /** The caller holds the directory's lock, so an existing socket is stale. */
  static async listen(
    directory: string,
    handle: (request: ControlRequest) => Promise<ControlReply>,
  ): Promise<ControlServer> {
    rmSync(join(directory, SOCKET_NAME), { force: true });
    const server = createServer((socket) => void serve(socket, handle).catch(crash));
    withCwd(directory, () => server.listen(SOCKET_NAME));
    await once(server, 'listening');
    // Ignore accept errors, such as running out of file descriptors. A later connection may
    // succeed.
    server.on('error', () => undefined);
    return new ControlServer(directory, server);
  }

  /**
   * Closes the server from within its directory, because closing unlinks the socket by its relative
   * path. Works even if the directory was removed.
   */
  close(): void {
    try {
      withCwd(this.#directory, () => this.#server.close());
      rmSync(join(this.#directory, SOCKET_NAME), { force: true });
    } catch {
      this.#server.close();
    }
  }
}

/** Sends a request, and returns the reply. Returns undefined if no supervisor runs in `directory`. */
export async function askSupervisor(
  directory: string,
  request: ControlRequest,
): Promise<ControlReply | undefined> {
  let socket: Socket;
  try {
    socket = withCwd(directory, () => connect(SOCKET_NAME));
    await once(socket, 'connect');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ECONNREFUSED') return undefined;
    throw new CommandError(`cannot reach the cluster's supervisor (${code ?? 'unknown error'})`);
  }
  socket.write(`${JSON.stringify(request)}\n`);
  const line = await readLine(socket);
  socket.destroy();
  if (line === undefined) throw new CommandError("the cluster's supervisor exited before replying");
  return JSON.parse(line) as ControlReply;
}

async function serve(
  socket: Socket,
  handle: (request: ControlRequest) => Promise<ControlReply>,
): Promise<void> {
  socket.on('error', () => undefined);
  const line = await readLine(socket);
  if (line === undefined) return;
  const request = parseRequest(line);
  const reply = request === undefined ? NOT_UNDERSTOOD : await handle(request);
  socket.end(`${JSON.stringify(reply)}\n`);
}

/** The text must not change: commands match it to detect an older supervisor. */
const NOT_UNDERSTOOD = {
  kind: 'refused',
  reason: 'the request is not understood',
} as const;

function parseRequest(line: string): ControlRequest | undefined {
  try {
    const { kind, name, names, replaces, node, root } = JSON.parse(line) as Readonly<
      Record<string, unknown>
    >;
    if (kind === 'status') return { kind };
    if (kind === 'take-build') {
      return typeof node === 'string' && typeof root === 'string'
        ? { kind, node, root }
        : undefined;
    }
    if (kind === 'renew') {
      const areNames = Array.isArray(names) && names.every((each) => typeof each === 'string');
      return areNames ? { kind, names } : undefined;
    }
    if (kind === 'add-node') {
      return isTextOrNone(name) && isTextOrNone(replaces) ? { kind, name, replaces } : undefined;
    }
    if (kind === 'add-gateway') return isTextOrNone(name) ? { kind, name } : undefined;
    const kindWithName = KINDS_WITH_NAME.find((each) => each === kind);
    return kindWithName !== undefined && typeof name === 'string'
      ? { kind: kindWithName, name }
      : undefined;
  } catch {
    return undefined;
  }
}

function isTextOrNone(value: unknown): value is string | undefined {
  return value === undefined || typeof value === 'string';
}

/** Undefined when the other end closes before it has sent a line. */
async function readLine(socket: Socket): Promise<string | undefined> {
  let text = '';
  socket.setEncoding('utf8');
  try {
    for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
      text += String(chunk);
      if (text.length > LINE_BYTES_MAX) return undefined;
      const end = text.indexOf('\n');
      if (end !== -1) return text.slice(0, end);
    }
    return undefined;
  } catch {
    return undefined;
  }
}

function withCwd<T>(directory: string, action: () => T): T {
  const previousCwd = process.cwd();
  process.chdir(directory);
  try {
    return action();
  } finally {
    process.chdir(previousCwd);
  }
}
