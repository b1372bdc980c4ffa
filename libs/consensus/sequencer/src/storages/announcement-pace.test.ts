import { logIndex } from '@kvstore/std';
import { AnnouncementPace } from './announcement-pace.ts';

/** Runs `count` heartbeats with the commit index at `index`, and returns those that carried an announcement. */
function announced(pace: AnnouncementPace, index: number, count: number): number[] {
  const heartbeats: number[] = [];
  for (let heartbeat = 1; heartbeat <= count; heartbeat++) {
    if (!pace.isDue(logIndex(index))) continue;
    pace.recordPublished(logIndex(index));
    heartbeats.push(heartbeat);
  }
  return heartbeats;
}

test('a new commit index is announced at once and three times more, then with every third heartbeat', () => {
  const pace = new AnnouncementPace();
  expect(announced(pace, 7, 13)).toEqual([1, 2, 3, 4, 7, 10, 13]);
  expect(announced(pace, 8, 5)).toEqual([1, 2, 3, 4]);
});

test('an announcement outside of a heartbeat is repeated three times too, however long nothing was new', () => {
  const pace = new AnnouncementPace();
  announced(pace, 7, 20);
  pace.recordPublished(logIndex(8));
  expect(announced(pace, 8, 6)).toEqual([1, 2, 3, 6]);
});

test('a leader that leads again announces what it has announced before', () => {
  const pace = new AnnouncementPace();
  announced(pace, 7, 20);
  pace.reset();
  expect(announced(pace, 7, 6)).toEqual([1, 2, 3, 4]);
});
