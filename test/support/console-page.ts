/** Drives the console in a browser by its visible text: the words on buttons, links and labels. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import type { Browser } from '../../apps/gateway/test-support/browser.ts';

const SIZES = { wide: [1280, 800], narrow: [390, 844] } as const;
const TABS_MAX = 100;

/** These functions build JavaScript expressions that evaluate to an element. */
const control = (name: string): string =>
  `[...(document.querySelector('dialog[open]') ?? document).querySelectorAll('a, button, input')].find((each) => each.checkVisibility() &&
    (each.ariaLabel ?? each.textContent) === ${JSON.stringify(name)})`;
const EDITOR = `document.querySelector('.editor')?.shadowRoot.querySelector('.cm-content')`;
const field = (label: string): string =>
  label === 'Value'
    ? EDITOR
    : `[...(document.querySelector('dialog[open]') ?? document).querySelectorAll('label')].find((each) =>
    each.firstChild.textContent === ${JSON.stringify(label)})?.control`;

export class ConsolePage {
  readonly #browser: Browser;

  constructor(browser: Browser) {
    this.#browser = browser;
  }

  async open(gateway: string, fragment = ''): Promise<void> {
    await this.#browser.resize(...SIZES.wide);
    await this.#browser.open('about:blank');
    await this.#browser.open(`${gateway}/${fragment}`);
  }

  /** The text of the page, with white space collapsed to single spaces. */
  async text(): Promise<string> {
    return String(await this.#browser.evaluate('document.body.innerText')).replaceAll(/\s+/g, ' ');
  }

  async shows(expected: string | RegExp): Promise<void> {
    let text = '';
    await eventually(
      () => `the page shows ${String(expected)}: ${text}\n${this.#browser.faults.join('\n')}`,
      async () => {
        text = await this.text();
        return typeof expected === 'string' ? text.includes(expected) : expected.test(text);
      },
    );
  }

  async logIn(user: string, secret: string): Promise<void> {
    await this.fill('User (leave empty for a token)', user);
    await this.fill('Password or token', secret);
    await this.click('Log in');
  }

  async has(name: string): Promise<boolean> {
    return (await this.#browser.evaluate(`!!${control(name)}`)) === true;
  }

  async click(name: string): Promise<void> {
    await this.#hit(control(name));
  }

  async goTo(section: 'Data' | 'Cluster', view: string): Promise<void> {
    await this.click(section);
    await this.click(view);
    await this.#present(`(document.querySelector('h1')?.innerText === ${JSON.stringify(view)})`);
  }

  async check(label: string): Promise<void> {
    await this.#hit(field(label));
  }

  async fill(label: string, text: string): Promise<void> {
    await this.#hit(field(label));
    await this.#browser.selectAll();
    await this.#browser.type(text);
  }

  async valueOf(label: string): Promise<unknown> {
    const element = await this.#present(field(label));
    const lines = `[...${element}.children].map((line) => line.textContent).join('\\n')`;
    return this.#browser.evaluate(`${element}.value ?? ${lines}`);
  }

  async choose(label: string, value: string): Promise<void> {
    await this.#browser.evaluate(`Object.assign(${await this.#present(field(label))}, {
      value: ${JSON.stringify(value)} }).dispatchEvent(new Event('change', { bubbles: true }))`);
  }

  /** Uploads a file as if the button had opened the browser's dialog, and the user had chosen this file. */
  async upload(button: string, name: string, type: string, bytes: Buffer): Promise<void> {
    await this.#browser.evaluate(`{
      const chosen = new DataTransfer();
      const bytes = Uint8Array.from(atob('${bytes.toString('base64')}'), (it) => it.charCodeAt(0));
      chosen.items.add(new File([bytes], ${JSON.stringify(name)}, { type: '${type}' }));
      const input = ${await this.#present(control(button))}.nextElementSibling;
      Object.assign(input, { files: chosen.files }).dispatchEvent(new Event('change'));
    }`);
  }

  /** Opens a key by its name, whether it exists or not. */
  async openKey(key: string): Promise<void> {
    await this.goTo('Data', 'Keys');
    await this.click('New key');
    await this.fill('Name', key);
    await this.click('Continue');
  }

  /** Presses Tab until the button, link or field of this name has the focus. */
  async tabTo(name: string): Promise<void> {
    const element = await this.#present(`(${control(name)} ?? ${field(name)})`);
    for (let tabs = 0; tabs < TABS_MAX; tabs++) {
      if ((await this.#browser.evaluate(`${element}.matches(':focus')`)) === true) return;
      await this.#browser.press('Tab');
    }
    throw new Error(`the keyboard does not reach ${name}`);
  }

  /** Expects the page to fit both sizes. `SCREENSHOTS` names a folder for pictures of them. */
  async look(name: string): Promise<void> {
    const folder = process.env['SCREENSHOTS'];
    for (const size of ['narrow', 'wide'] as const) {
      const [width, height] = SIZES[size];
      await this.#browser.resize(width, height);
      const fits = `innerWidth === ${width} && document.documentElement.scrollWidth <= ${width}`;
      await eventually(
        `${name} fits a ${size} window`,
        async () => (await this.#browser.evaluate(fits)) === true,
      );
      await this.#browser.evaluate(
        'new Promise((end) => requestAnimationFrame(() => requestAnimationFrame(end)))',
      );
      if (folder)
        writeFileSync(join(folder, `${name}-${size}.png`), await this.#browser.screenshot());
    }
  }

  /**
   * Retries, because loading content can move the element just before the click. A click that
   * misses has no effect.
   */
  async #hit(element: string): Promise<void> {
    await eventually(`a click reaches ${element}`, async () => {
      await this.#present(element);
      await this.#browser.evaluate(`{
        window.aim?.abort();
        window.aim = new AbortController();
        window.isHit = false;
        addEventListener('click', (event) => {
          aim.abort();
          isHit = event.composedPath().includes(${element});
          if (!isHit) event.preventDefault(), event.stopPropagation();
        }, { capture: true, signal: aim.signal });
      }`);
      await this.#browser.click(element);
      return (await this.#browser.evaluate('isHit')) === true;
    });
  }

  async #present(element: string): Promise<string> {
    let text = '';
    await eventually(
      () => `the page has ${element}: ${text}`,
      async () => {
        text = await this.text();
        return (await this.#browser.evaluate(`!!${element}`)) === true;
      },
    );
    return element;
  }
}
