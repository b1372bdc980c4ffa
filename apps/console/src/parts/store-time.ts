/** Tracks the store's clock, which determines when keys expire. The browser's clock may differ from it. */
let aheadMs = 0;

export function setStoreTime(now: Date | string | null | undefined): void {
  if (now) aheadMs = new Date(now).getTime() - Date.now();
}

export function storeNowMs(): number {
  return Date.now() + aheadMs;
}

export function secondsUntil(time: Date | string): number {
  return (new Date(time).getTime() - storeNowMs()) / 1_000;
}
