/** The page shows only what the subscription delivers, so a switch never claims a write that has failed. */
import { Flags } from './flags.ts';

const status = find('#status');
const errorMessage = find('#error');
const nameInput = find<HTMLInputElement>('#name');

const flags = new Flags(find<HTMLMetaElement>('meta[name=kvstore]').content, {
  flags: render,
  connection(isLive) {
    status.textContent = isLive ? 'Live' : 'Reconnecting…';
  },
  failed(message) {
    status.textContent = 'Stopped';
    errorMessage.textContent = message;
  },
});

find('form').addEventListener('submit', (event) => {
  event.preventDefault();
  report(flags.add(nameInput.value).then(() => (nameInput.value = '')));
});

function render(all: ReadonlyMap<string, boolean>): void {
  const focused = document.activeElement?.id;
  const sorted = [...all].sort(([a], [b]) => a.localeCompare(b));
  find('ul').replaceChildren(...sorted.map(([name, isOn]) => rowOf(name, isOn)));
  if (focused) document.getElementById(focused)?.focus();
}

function rowOf(name: string, isOn: boolean): Node {
  const row = document.importNode(find<HTMLTemplateElement>('template').content, true);
  find('span', row).textContent = name;

  const toggle = find<HTMLInputElement>('input', row);
  toggle.id = `toggle-${name}`;
  toggle.checked = isOn;
  toggle.addEventListener('click', (event) => {
    event.preventDefault();
    report(flags.set(name, !isOn));
  });

  const remove = find('button', row);
  remove.id = `remove-${name}`;
  remove.ariaLabel = `Remove ${name}`;
  remove.addEventListener('click', () => report(flags.remove(name)));
  return row;
}

function report(write: Promise<unknown>): void {
  errorMessage.textContent = '';
  write.catch((error: Error) => (errorMessage.textContent = error.message));
}

function find<Found extends HTMLElement>(selector: string, within: ParentNode = document): Found {
  const found = within.querySelector<Found>(selector);
  if (found === null) throw new Error(`The page has no ${selector}.`);
  return found;
}
