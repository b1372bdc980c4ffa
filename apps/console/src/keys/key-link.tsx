/** A link that opens a key in the key browser. */
import { linkTo } from './address.ts';

export function KeyLink({ namespace, name }: { namespace: string; name: string }) {
  return (
    <a class="key" href={linkTo({ namespace, key: name })}>
      {name}
    </a>
  );
}
