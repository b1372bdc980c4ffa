/** Divides a rectangle into tiles whose areas are proportional to sizes. */

export interface Tile {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

/**
 * Returns one tile per size. Sizes must be above 0. Recursively cuts the rectangle's longer side,
 * so that both parts hold about half of the total.
 */
export function tilesOf(sizes: readonly number[], whole: Tile): readonly Tile[] {
  if (sizes.length < 2) return sizes.map(() => whole);
  const total = sizes.reduce((sum, size) => sum + size);
  // The first part takes at least one size, and leaves at least one. In between, it takes more for
  // as long as that brings its sum closer to half of the total.
  let count = 1;
  let sum = sizes[0] as number;
  for (const size of sizes.slice(1, -1)) {
    const getsCloser = sum + size / 2 < total / 2;
    if (!getsCloser) break;
    sum += size;
    count += 1;
  }
  const isWide = whole.width > whole.height;
  const axis = isWide ? 'x' : 'y';
  const side = isWide ? 'width' : 'height';
  const cut = (whole[side] * sum) / total;
  const rest = { ...whole, [axis]: whole[axis] + cut, [side]: whole[side] - cut };
  return [
    ...tilesOf(sizes.slice(0, count), { ...whole, [side]: cut }),
    ...tilesOf(sizes.slice(count), rest),
  ];
}
