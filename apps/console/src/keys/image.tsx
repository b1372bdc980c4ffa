/** Previews an image value. Inside an `img` element, an SVG cannot run scripts or load resources. */
import type { Entry } from '@kvstore/client';
import { useState } from 'preact/hooks';
import { ErrorNotice } from '../parts/controls.tsx';
import { useLoaded } from '../parts/hooks.ts';
import { blobOf } from './editable.ts';

export function Image({ of: entry }: { of: Entry }) {
  const type = imageTypeOf(entry);
  const { value: url, error } = useLoaded(async () => type && dataUrl(entry, type), [entry]);
  const [brokenUrl, setBrokenUrl] = useState<string>();
  if (!url) return <ErrorNotice of={error} />;
  if (url === brokenUrl) return <p class="faint">The browser cannot display this image.</p>;
  return <img class="preview" src={url} alt="The value" onError={() => setBrokenUrl(url)} />;
}

/** Returns a type such as `image/png`, or undefined if the value is compressed or not an image. */
function imageTypeOf({ contentEncoding, contentType }: Entry): string | undefined {
  if (contentEncoding) return undefined;
  return /^image\/[\w.+-]+/i.exec(contentType)?.[0];
}

/**
 * Uses a data URL, because an SVG opened from a blob URL in its own tab would run with the
 * console's origin.
 */
async function dataUrl(entry: Entry, type: string): Promise<string> {
  const reader = new FileReader();
  reader.readAsDataURL(new Blob([await blobOf(entry)], { type }));
  return new Promise((resolve, reject) => {
    reader.addEventListener('load', () => resolve(reader.result as string));
    reader.addEventListener('error', () => reject(reader.error as DOMException));
  });
}
