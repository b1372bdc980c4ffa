/** Overrides options in a command line. */

/**
 * `words` may have the form `--http-port 8080` or `--http-port=8080`. The values in `others`
 * replace options of the same name, and undefined removes the option.
 */
export function withOptions(
  words: readonly string[],
  others: Readonly<Record<string, string | undefined>>,
): readonly string[] {
  const isOther = (word = ''): boolean => word.startsWith('--') && word.slice(2) in others;
  const kept = words.filter((word, at) => {
    const [flag] = word.split('=');
    return !isOther(flag) && !isOther(words[at - 1]);
  });
  const set = Object.entries(others).flatMap(([name, value]) =>
    value === undefined ? [] : [`--${name}`, value],
  );
  return [...kept, ...set];
}
