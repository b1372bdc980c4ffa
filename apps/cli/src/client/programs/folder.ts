/** As in `kv.config`, a prefix that ends with a letter or digit is a folder: `app` never covers `app2/`. */
export function folderOf(prefix: string): string {
  return /[\p{L}\p{M}\p{N}]$/u.test(prefix) ? `${prefix}/` : prefix;
}
