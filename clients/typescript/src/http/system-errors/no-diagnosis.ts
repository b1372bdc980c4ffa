/** Takes the place of `diagnosis.ts` in a page's bundle. */

export function certificateRefusal(): undefined {
  return undefined;
}

export function isUntrusted(): boolean {
  return false;
}

export function isUnsent(): boolean {
  return false;
}
