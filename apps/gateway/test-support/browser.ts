/**
 * A real headless browser, controlled over its DevTools protocol. `CHROME_BIN` or `PATH` must name
 * it; `browserPath` is undefined if there is none. It can reach only 127.0.0.1 of this machine,
 * to which all names under `.example` resolve.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { accessSync, constants, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { createInterface } from 'node:readline';
import { crash } from '@kvstore/std';

const NAMES = ['chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable'];

export const browserPath = process.env['CHROME_BIN'] ?? inPath(process.env['PATH'] ?? '');

const FLAGS = [
  '--headless',
  // Chromium's sandbox does not start as root.
  ...(process.getuid?.() === 0 ? ['--no-sandbox'] : []),
  '--disable-gpu',
  '--disable-dev-shm-usage',
  '--no-first-run',
  '--no-pings',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-domain-reliability',
  '--disable-sync',
  '--host-resolver-rules=MAP *.example 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
  '--remote-debugging-port=0',
];

const KEY_CODES = { Tab: 9, Enter: 13, Escape: 27 } as const;

interface Message {
  readonly id?: number;
  readonly method?: string;
  readonly params?: Record<string, unknown>;
  readonly result?: Record<string, unknown>;
  readonly error?: { readonly message: string };
}

/** Events that report a fault in the page. */
const FAULTS: ReadonlySet<string> = new Set([
  'Log.entryAdded',
  'Network.loadingFailed',
  'Runtime.exceptionThrown',
]);

/** One browser with one page. */
export class Browser {
  /** Failed requests, exceptions, and violations of the page's policy. */
  readonly faults: string[] = [];
  /** Every URL that the page has requested. */
  readonly requested: string[] = [];
  /** Types of the browser's own dialogs that were opened, such as `beforeunload`. Each is accepted. */
  readonly dialogs: string[] = [];
  readonly #process: ChildProcess;
  readonly #profile: string;
  readonly #socket: WebSocket;
  readonly #waiting = new Map<number, (message: Message) => void>();
  #session: string | undefined;
  #calls = 0;
  #onLoad = (): void => undefined;

  private constructor(child: ChildProcess, profile: string, socket: WebSocket) {
    this.#process = child;
    this.#profile = profile;
    this.#socket = socket;
    socket.addEventListener('message', ({ data }) => this.#take(JSON.parse(String(data))));
  }

  /**
   * `trusts`: hashes of public keys whose certificates the browser accepts (SHA-256 of the SPKI, in
   * base64).
   */
  static async start(trusts: readonly string[] = []): Promise<Browser> {
    const profile = mkdtempSync(join(tmpdir(), 'kvstore-browser-'));
    const trusted = `--ignore-certificate-errors-spki-list=${trusts.join()}`;
    const flags = trusts.length === 0 ? FLAGS : [...FLAGS, trusted];
    const child = spawn(String(browserPath), [...flags, `--user-data-dir=${profile}`], {
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    const socket = new WebSocket(await endpointOf(child));
    await new Promise((resolve, reject) => {
      socket.addEventListener('open', resolve);
      socket.addEventListener('error', reject);
    });
    const browser = new Browser(child, profile, socket);
    const { targetId } = await browser.#call('Target.createTarget', { url: 'about:blank' });
    const attached = await browser.#call('Target.attachToTarget', { targetId, flatten: true });
    browser.#session = String(attached['sessionId']);
    for (const domain of ['Page', 'Log', 'Network', 'Runtime']) {
      await browser.#call(`${domain}.enable`);
    }
    return browser;
  }

  /** Resolves when the page and its resources have loaded. */
  async open(url: string): Promise<void> {
    const loaded = new Promise<void>((resolve) => (this.#onLoad = resolve));
    const { errorText } = await this.#call('Page.navigate', { url });
    if (errorText !== undefined) throw new Error(`${url}: ${JSON.stringify(errorText)}`);
    await loaded;
  }

  /** Evaluates an expression in the page. If the result is a promise, it is awaited. */
  async evaluate(expression: string): Promise<unknown> {
    const { result, exceptionDetails } = await this.#call('Runtime.evaluate', {
      expression,
      awaitPromise: true,
      returnByValue: true,
    });
    if (exceptionDetails !== undefined) throw new Error(JSON.stringify(exceptionDetails));
    return (result as { readonly value?: unknown }).value;
  }

  /** Clicks the center of the element that the expression evaluates to. */
  async click(element: string): Promise<void> {
    const middle = await this.evaluate(`{
      const element = ${element};
      element.scrollIntoView({ block: 'center' });
      const { x, y, width, height } = element.getBoundingClientRect();
      ({ x: x + width / 2, y: y + height / 2 });
    }`);
    for (const type of ['mousePressed', 'mouseReleased']) {
      const event = { type, ...(middle as object), button: 'left', clickCount: 1 };
      await this.#call('Input.dispatchMouseEvent', event);
    }
  }

  /** Drags the mouse across the middle third of the element that the expression evaluates to. */
  async dragAcross(element: string): Promise<void> {
    const { x, y, width, height } = (await this.evaluate(`{
      const element = ${element};
      element.scrollIntoView({ block: 'center' });
      element.getBoundingClientRect().toJSON();
    }`)) as Record<'x' | 'y' | 'width' | 'height', number>;
    const send = (type: string, thirds: number, button = 'left') =>
      this.#call('Input.dispatchMouseEvent', {
        type,
        x: x + (width * thirds) / 3,
        y: y + height / 2,
        button,
        clickCount: 1,
      });
    await send('mouseMoved', 1, 'none');
    await send('mousePressed', 1);
    await send('mouseMoved', 2);
    await send('mouseReleased', 2);
  }

  /** Types text into the focused element. */
  async type(text: string): Promise<void> {
    await this.#call('Input.insertText', { text });
  }

  async press(key: keyof typeof KEY_CODES): Promise<void> {
    const event = { key, code: key, windowsVirtualKeyCode: KEY_CODES[key] };
    const text = key === 'Enter' ? '\r' : undefined;
    await this.#call('Input.dispatchKeyEvent', { type: 'keyDown', ...event, text });
    await this.#call('Input.dispatchKeyEvent', { type: 'keyUp', ...event });
  }

  /** Presses Ctrl+A. */
  async selectAll(): Promise<void> {
    const event = { key: 'a', windowsVirtualKeyCode: 65, modifiers: 2, commands: ['selectAll'] };
    await this.#call('Input.dispatchKeyEvent', { type: 'keyDown', ...event });
    await this.#call('Input.dispatchKeyEvent', { type: 'keyUp', ...event });
  }

  async resize(width: number, height: number): Promise<void> {
    const size = { width, height, deviceScaleFactor: 1, mobile: false };
    await this.#call('Emulation.setDeviceMetricsOverride', size);
  }

  /** Captures the whole page as a PNG. */
  async screenshot(): Promise<Buffer> {
    const { data } = await this.#call('Page.captureScreenshot', { captureBeyondViewport: true });
    return Buffer.from(String(data), 'base64');
  }

  async close(): Promise<void> {
    const ended = new Promise((resolve) => this.#process.once('exit', resolve));
    this.#socket.close();
    this.#process.kill();
    await ended;
    // Why: helper processes of the browser keep the other end open a little longer.
    this.#process.stderr?.destroy();
    rmSync(this.#profile, { recursive: true, force: true, maxRetries: 5 });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #call(method: string, params: object = {}): Promise<Record<string, unknown>> {
    const id = ++this.#calls;
    const answer = new Promise<Message>((resolve) => this.#waiting.set(id, resolve));
    const sessionId = this.#session;
    this.#socket.send(JSON.stringify({ id, method, params, ...(sessionId && { sessionId }) }));
    const { result = {}, error } = await answer;
    if (error !== undefined) throw new Error(`${method}: ${error.message}`);
    return result;
  }

  #take(message: Message): void {
    if (message.id !== undefined) this.#waiting.get(message.id)?.(message);
    else if (message.method === 'Page.loadEventFired') this.#onLoad();
    else if (message.method === 'Page.javascriptDialogOpening') {
      this.dialogs.push(String(message.params?.['type']));
      this.#call('Page.handleJavaScriptDialog', { accept: true }).catch(crash);
    } else if (message.method === 'Network.requestWillBeSent') {
      const request = message.params?.['request'] as { readonly url: string } | undefined;
      this.requested.push(request?.url ?? '');
    } else if (FAULTS.has(message.method ?? '')) this.faults.push(JSON.stringify(message.params));
  }
}

async function endpointOf({ stderr }: ChildProcess): Promise<string> {
  if (stderr === null) throw new Error('the browser has no error output');
  const lines: string[] = [];
  for await (const line of createInterface(stderr)) {
    const endpoint = /^DevTools listening on (ws:.*)$/.exec(line)?.[1];
    if (endpoint !== undefined) {
      stderr.resume();
      return endpoint;
    }
    lines.push(line);
  }
  throw new Error(`the browser ended: ${lines.join('\n')}`);
}

function inPath(path: string): string | undefined {
  const files = path.split(delimiter).flatMap((folder) => NAMES.map((name) => join(folder, name)));
  return files.find((file) => {
    try {
      accessSync(file, constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}
