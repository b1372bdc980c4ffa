import { forSeeds } from '@kvstore/testing';
import { type Tile, tilesOf } from './treemap.ts';

const overlap = (a: Tile, b: Tile): number =>
  Math.max(0, Math.min(a.x + a.width, b.x + b.width) - Math.max(a.x, b.x)) *
  Math.max(0, Math.min(a.y + a.height, b.y + b.height) - Math.max(a.y, b.y));

test('each tile has its share of the area, and overlaps no other', () =>
  forSeeds(20, (dice) => {
    const sizes = dice.list(12, () => 1 + dice.below(1_000));
    const total = sizes.reduce((sum, size) => sum + size, 0);
    const whole = { x: 0, y: 0, width: 2, height: 1 };
    const tiles = tilesOf(sizes, whole);
    expect(tiles).toHaveLength(sizes.length);
    for (const [i, tile] of tiles.entries()) {
      expect(overlap(tile, whole)).toBeCloseTo((2 * sizes[i]!) / total, 9);
      for (const other of tiles.slice(0, i)) expect(overlap(tile, other)).toBeCloseTo(0, 9);
    }
  }));
