/** Shows the progress of the current import phase, and prints messages between progress lines. */
import { notice } from '../../terminal.ts';
import { Progress } from '../progress.ts';

export class Report {
  readonly #isProgressRequested: boolean;
  #progress: Progress | undefined;

  constructor(isProgressRequested: boolean) {
    this.#isProgressRequested = isProgressRequested;
  }

  beginPhase(label: string): void {
    this.end();
    this.#progress = new Progress(label, this.#isProgressRequested);
  }

  advance(): void {
    this.#progress?.add(1);
  }

  printNotice(message: string): void {
    this.end();
    notice(message);
  }

  end(): void {
    this.#progress?.end();
  }
}
