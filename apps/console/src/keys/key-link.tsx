/** The name of a key, which opens it in the key browser. */
import { linkTo } from './address.ts';

export function KeyLink({ namespace, name }: { namespace: string; name: string }) {
  return (
    <a class="key" href={linkTo({ namespace, key: name })}>
      {name}
    </a>
  );
}
