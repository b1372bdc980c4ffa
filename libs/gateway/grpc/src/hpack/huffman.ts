/**
 * Decodes the Huffman code of HPACK (RFC 7541, section 5.2, appendix B). There is no encoder: what
 * this lib sends is short and mostly precomputed.
 *
 * The code is canonical, so the lengths define it completely. The decoder is an automaton that
 * processes four bits per step. The shortest code has five bits, so a step gives at most one
 * symbol. Padding must be shorter than an octet and consist of ones, which is how the code of the
 * end-of-string symbol (EOS) begins. EOS itself is an error.
 */
import { HpackError } from './hpack-error.ts';

/** Length in bits of the code for each octet, then for EOS. */
const LENGTHS = [
  13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28,
  28, 28, 28, 28, 28, 28, 28, 28, 6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5,
  6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10, 13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7,
  7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6, 15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6,
  7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28, 20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23,
  23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24, 22, 21, 20, 22,
  22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22,
  23, 22, 22, 23, 26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26, 27,
  27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27, 20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25,
  24, 24, 26, 23, 26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26, 30,
];
const EOS = 256;
const SYMBOL_MASK = 0x1ff;
const NO_SYMBOL = 0x1ff;
const PADDING_BITS_MAX = 7;
/** Number of inner nodes in the code's tree: one less than its leaves. */
const NODES = EOS;
/** The state after EOS. It is never left. */
const FAILED = NODES;

const { children, endsWell } = buildTree();
/**
 * The transition table, indexed by `(state << 4) | nibble`. A state is an inner node of the tree.
 * Each element has the decoded symbol or `NO_SYMBOL` in its low 9 bits, and the next state above
 * them.
 */
const transitions = buildTransitions();

/**
 * Decodes into `out` from its start, and returns the number of octets. `out` must hold at least 8/5
 * of the input's size.
 */
export function decodeHuffman(
  bytes: Uint8Array,
  start: number,
  end: number,
  out: Uint8Array,
): number {
  let state = 0;
  let length = 0;
  for (let at = start; at < end; at++) {
    const octet = bytes[at] as number;
    const high = transitions[(state << 4) | (octet >> 4)] as number;
    if ((high & SYMBOL_MASK) !== NO_SYMBOL) out[length++] = high & SYMBOL_MASK;
    const low = transitions[((high >>> 9) << 4) | (octet & 0xf)] as number;
    if ((low & SYMBOL_MASK) !== NO_SYMBOL) out[length++] = low & SYMBOL_MASK;
    state = low >>> 9;
  }
  if (state === FAILED) throw new HpackError('a header string holds the end-of-string code');
  if (endsWell[state] === 0) throw new HpackError('the padding of a header string is invalid');
  return length;
}

/**
 * Builds the decoding tree. The children of node n are at `children[2n]` and `children[2n+1]`. Each
 * is the number of an inner node, or -1 - symbol for a leaf. `endsWell[n]` is 1 if the input may
 * end at node n, because the bits since the last symbol are valid padding.
 */
function buildTree(): { readonly children: Int32Array; readonly endsWell: Uint8Array } {
  const children = new Int32Array(NODES * 2);
  const symbols = LENGTHS.map((_, symbol) => symbol);
  symbols.sort((a, b) => (LENGTHS[a] as number) - (LENGTHS[b] as number) || a - b);
  let code = 0;
  let length = 0;
  let nodes = 1;
  for (const symbol of symbols) {
    const bits = LENGTHS[symbol] as number;
    // In a canonical code, each symbol in this order gets the previous code plus one, with zeros
    // appended up to its length.
    code *= 2 ** (bits - length);
    length = bits;
    let node = 0;
    for (let bit = bits - 1; bit > 0; bit--) {
      const edge = node * 2 + ((code >>> bit) & 1);
      // 0 means that there is no child yet: node 0 is the root, which is never a child.
      if (children[edge] === 0) children[edge] = nodes++;
      node = children[edge] as number;
    }
    children[node * 2 + (code & 1)] = -1 - symbol;
    code++;
  }
  const endsWell = new Uint8Array(NODES + 1);
  for (let node = 0, ones = 0; ones <= PADDING_BITS_MAX; ones++) {
    endsWell[node] = 1;
    node = children[node * 2 + 1] as number;
  }
  return { children, endsWell };
}

function buildTransitions(): Uint32Array {
  const table = new Uint32Array((NODES + 1) * 16);
  for (let state = 0; state < NODES; state++) {
    for (let nibble = 0; nibble < 16; nibble++)
      table[(state << 4) | nibble] = computeTransition(state, nibble);
  }
  return table.fill((FAILED << 9) | NO_SYMBOL, NODES << 4);
}

/** Computes one element of `transitions`, by following the nibble's four bits through the tree. */
function computeTransition(state: number, nibble: number): number {
  let node = state;
  let symbol = NO_SYMBOL;
  for (let bit = 3; bit >= 0; bit--) {
    const next = children[node * 2 + ((nibble >> bit) & 1)] as number;
    if (next === -1 - EOS) return (FAILED << 9) | NO_SYMBOL;
    if (next < 0) symbol = -1 - next;
    // After a leaf, which is negative, continue at the root.
    node = Math.max(next, 0);
  }
  return (node << 9) | symbol;
}
