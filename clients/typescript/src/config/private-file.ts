/**
 * A file that only its owner can read, which is replaced atomically and has a checksum in its first
 * line. The modules of Node.js are reached without `import`, and typed here, because the package is
 * also compiled for browsers.
 */
import { KvError } from '../model/errors.ts';
import { nodeModule } from '../runtime/platform.ts';
import { randomId } from '../runtime/random-id.ts';

interface FileHandle {
  writeFile(text: string): Promise<void>;
  sync(): Promise<void>;
  close(): Promise<void>;
}

interface Modules {
  readonly 'fs/promises': {
    readFile(path: string, encoding: 'utf8'): Promise<string>;
    mkdir(path: string, options: { recursive: true; mode: number }): Promise<string | undefined>;
    writeFile(path: string, text: string): Promise<void>;
    open(path: string, flags: 'wx', mode: number): Promise<FileHandle>;
    rename(from: string, to: string): Promise<void>;
    rm(path: string, options: { force: true }): Promise<void>;
  };
  readonly path: { resolve(path: string): string; dirname(path: string): string };
  readonly crypto: {
    createHash(name: 'sha256'): { update(text: string): { digest(encoding: 'hex'): string } };
  };
}

const GIT_IGNORE = '# Written by kvstore: this folder holds data or secrets.\n*\n';

/** The path has a file of somebody else, which must not be replaced. */
export class ForeignFileError extends Error {}

export class PrivateFile {
  readonly path: string;
  readonly #format: string;

  /** `format` names the content, and ends with a version. A file of another version counts as damaged. */
  constructor(path: string, format: string) {
    this.path = builtin('path').resolve(path);
    this.#format = format;
  }

  /** Returns undefined if there is no file. Throws if it is damaged, or a `ForeignFileError`. */
  async read(): Promise<string | undefined> {
    let text: string;
    try {
      text = await builtin('fs/promises').readFile(this.path, 'utf8');
    } catch (error) {
      if ((error as { readonly code?: unknown }).code === 'ENOENT') return undefined;
      throw error;
    }
    const mark = this.#format.replace(/\d+$/, '');
    if (!text.startsWith(mark) && !mark.startsWith(text))
      throw new ForeignFileError('it is not a cache file. Choose another path, or delete it');
    const content = text.slice(text.indexOf('\n') + 1);
    if (text !== this.#withHeader(content)) throw new Error('it is damaged, or of another format');
    return content;
  }

  /** Several processes may write at once, because each write has its own temporary file. */
  async write(content: string): Promise<void> {
    const files = builtin('fs/promises');
    const folder = builtin('path').dirname(this.path);
    const created = await files.mkdir(folder, { recursive: true, mode: 0o700 });
    // An existing folder may have files that belong in git.
    if (created !== undefined) await files.writeFile(`${folder}/.gitignore`, GIT_IGNORE);
    const temporary = `${this.path}.${randomId(8)}.tmp`;
    const file = await files.open(temporary, 'wx', 0o600);
    try {
      try {
        await file.writeFile(this.#withHeader(content));
        await file.sync();
      } finally {
        await file.close();
      }
      await files.rename(temporary, this.path);
    } catch (error) {
      await files.rm(temporary, { force: true });
      throw error;
    }
  }

  #withHeader(content: string): string {
    const checksum = builtin('crypto').createHash('sha256').update(content).digest('hex');
    return `${this.#format} ${checksum}\n${content}`;
  }
}

function builtin<Name extends keyof Modules>(name: Name): Modules[Name] {
  const module = nodeModule(name);
  if (module !== undefined) return module as Modules[Name];
  throw new KvError(
    'UNIMPLEMENTED',
    'cacheFile needs the file system of Node.js, which is not available here: leave the option out',
  );
}
