/** The identity that this process reports in reply to `hello`. It is unique to each start. */
import { randomBytes } from 'node:crypto';
import type { Hello, HelloRequest, MemberHello, SenderRole } from '@kvstore/contract';

export class Self {
  readonly role: SenderRole;
  readonly name: string;
  /** Distinguishes two processes with the same name. */
  readonly process = randomBytes(8).toString('hex');
  readonly #member: (() => MemberHello) | undefined;
  #running = false;

  constructor(role: SenderRole, name: string, member?: () => MemberHello) {
    this.role = role;
    this.name = name;
    this.#member = member;
  }

  /** Marks the name as claimed, so that a later process with the same name must exit. */
  markRunning(): void {
    this.#running = true;
  }

  /** Returns undefined if this process sent the request itself. */
  hello(request: HelloRequest): Hello | undefined {
    if (request.process === this.process) return undefined;
    const { role, name, process } = this;
    const hello = { role, name, process, running: this.#running };
    return this.#member === undefined ? hello : { ...hello, member: this.#member() };
  }
}
