const UNITS = ['B', 'KB', 'MB', 'GB', 'TB'];

/**
 * Formats a byte count such as `1.5 KB`, in powers of 1024 like the configuration. `gap` is put
 * between the number and the unit.
 */
export function sizeText(bytes: number, gap = ' '): string {
  const power = Math.min(
    Math.floor(Math.log2(Math.max(Math.abs(bytes), 1)) / 10),
    UNITS.length - 1,
  );
  return `${Number((bytes / 1024 ** power).toFixed(1))}${gap}${UNITS[power]}`;
}
