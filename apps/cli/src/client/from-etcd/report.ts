/** Shows the progress of the current import phase, and prints messages between progress lines. */
import { notice } from '../../terminal.ts';
import { Progress } from '../progress.ts';

export class Report {
  readonly #isAsked: boolean;
  #progress: Progress | undefined;

  constructor(isAsked: boolean) {
    this.#isAsked = isAsked;
  }

  begin(what: string): void {
    this.end();
    this.#progress = new Progress(what, this.#isAsked);
  }

  step(): void {
    this.#progress?.add(1);
  }

  say(message: string): void {
    this.end();
    notice(message);
  }

  end(): void {
    this.#progress?.end();
  }
}
