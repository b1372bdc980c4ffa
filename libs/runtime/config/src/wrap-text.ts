/** Breaks a help text into lines at its spaces. */

const LINE_WIDTH = 100;

export function wrapText(text: string): readonly string[] {
  return text.split('\n').flatMap((part) => {
    const lines = [''];
    for (const word of part.split(' ')) {
      const line = lines.at(-1) as string;
      if (line !== '' && line.length + word.length >= LINE_WIDTH) lines.push(word);
      else lines[lines.length - 1] = line === '' ? word : `${line} ${word}`;
    }
    return lines;
  });
}
