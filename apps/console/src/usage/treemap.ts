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
  let [count, sum] = [0, 0];
  // The first part takes `count` sizes: at least one, and more while that brings its sum closer to
  // half of the total.
  do sum += sizes[count++] as number;
  while (count < sizes.length - 1 && sum + (sizes[count] as number) / 2 < total / 2);
  const [from, side] =
    whole.width > whole.height ? (['x', 'width'] as const) : (['y', 'height'] as const);
  const cut = (whole[side] * sum) / total;
  const rest = { ...whole, [from]: whole[from] + cut, [side]: whole[side] - cut };
  return [
    ...tilesOf(sizes.slice(0, count), { ...whole, [side]: cut }),
    ...tilesOf(sizes.slice(count), rest),
  ];
}
