/** Reads values from a Prometheus page by metric name. The series of one metric are summed. */
export function metricsOf(page: string, prefix: string): Readonly<Record<string, number>> {
  const found: Record<string, number> = {};
  for (const line of page.split('\n')) {
    if (!line.startsWith(prefix)) continue;
    const name = /^[^{ ]+/.exec(line)?.[0] ?? '';
    found[name] = (found[name] ?? 0) + Number(line.slice(line.lastIndexOf(' ') + 1));
  }
  return found;
}
