/**
 * Decodes the Huffman code of HPACK (RFC 7541, section 5.2, appendix B). There is no encoder: what
 * this lib sends is short and mostly precomputed.
 *
 * The code is canonical, so the lengths define it completely. The decoder is an automaton that
 * processes four bits (a nibble) per step. Its states are the inner nodes of the code's tree, plus
 * `FAILED`. The shortest code has five bits, so a step gives at most one symbol. Padding must be
 * shorter than an octet and consist of ones, which is how the code of the end-of-string symbol
 * (EOS) begins. EOS itself is an error.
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
const NIBBLE_BITS = 4;
const SYMBOL_BITS = 9;
const SYMBOL_MASK = 0x1ff;
const NO_SYMBOL = 0x1ff;
const PADDING_BITS_MAX = 7;
/** Number of inner nodes in the code's tree: one less than its leaves. */
const NODES = EOS;
/** The state after EOS. It is never left. */
const FAILED = NODES;
const TO_FAILED = (FAILED << SYMBOL_BITS) | NO_SYMBOL;
const ROOT = 0;
/** 0 is free for this use, because the root is never a child. */
const NO_CHILD = 0;

// `endsWell[state]` is 1 if the input may end in that state.
const { children, endsWell } = buildTree();
/**
 * The transition table, indexed by `(state << 4) | nibble`. Each element has the decoded symbol or
 * `NO_SYMBOL` in its low 9 bits, and the next state above them.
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
  let state = ROOT;
  let length = 0;
  for (let at = start; at < end; at++) {
    const octet = bytes[at] as number;
    const high = transitions[(state << NIBBLE_BITS) | (octet >> NIBBLE_BITS)] as number;
    if ((high & SYMBOL_MASK) !== NO_SYMBOL) out[length++] = high & SYMBOL_MASK;
    state = high >>> SYMBOL_BITS;
    const low = transitions[(state << NIBBLE_BITS) | (octet & 0xf)] as number;
    if ((low & SYMBOL_MASK) !== NO_SYMBOL) out[length++] = low & SYMBOL_MASK;
    state = low >>> SYMBOL_BITS;
  }
  if (state === FAILED) throw new HpackError('a header string holds the end-of-string code');
  if (endsWell[state] === 0) throw new HpackError('the padding of a header string is invalid');
  return length;
}

/**
 * Builds the decoding tree. The children of node n are at `children[2n]` and `children[2n+1]`. Each
 * is the number of an inner node, or negative for a leaf. `endsWell[n]` is 1 if the input may
 * end at node n, because the bits since the last symbol are valid padding.
 */
function buildTree(): { readonly children: Int32Array; readonly endsWell: Uint8Array } {
  const children = new Int32Array(NODES * 2);
  const symbols = LENGTHS.map((_, symbol) => symbol);
  symbols.sort((a, b) => (LENGTHS[a] as number) - (LENGTHS[b] as number) || a - b);
  let code = 0;
  let previousBits = 0;
  let nodes = 1;
  for (const symbol of symbols) {
    const bits = LENGTHS[symbol] as number;
    // In a canonical code, each symbol in this order gets the previous code plus one, with zeros
    // appended up to its length. After 01001, the last code of five bits, comes 010100.
    code *= 2 ** (bits - previousBits);
    previousBits = bits;
    // All bits of the code but the last lead through inner nodes. The last one leads to the leaf.
    let node = ROOT;
    for (let bit = bits - 1; bit > 0; bit--) {
      const edge = node * 2 + ((code >>> bit) & 1);
      if (children[edge] === NO_CHILD) children[edge] = nodes++;
      node = children[edge] as number;
    }
    children[node * 2 + (code & 1)] = leafOf(symbol);
    code++;
  }
  const endsWell = new Uint8Array(NODES + 1);
  // Valid padding is 0 to 7 ones, so mark the nodes along that path.
  for (let node = ROOT, ones = 0; ones <= PADDING_BITS_MAX; ones++) {
    endsWell[node] = 1;
    node = children[node * 2 + 1] as number;
  }
  return { children, endsWell };
}

function buildTransitions(): Uint32Array {
  const table = new Uint32Array((NODES + 1) * 16);
  for (let state = 0; state < NODES; state++) {
    for (let nibble = 0; nibble < 16; nibble++)
      table[(state << NIBBLE_BITS) | nibble] = computeTransition(state, nibble);
  }
  // The last row is that of `FAILED`.
  return table.fill(TO_FAILED, FAILED << NIBBLE_BITS);
}

/** Computes one element of `transitions`, by following the nibble's four bits through the tree. */
function computeTransition(state: number, nibble: number): number {
  let node = state;
  let symbol = NO_SYMBOL;
  for (let bit = 3; bit >= 0; bit--) {
    const next = children[node * 2 + ((nibble >> bit) & 1)] as number;
    if (next === leafOf(EOS)) return TO_FAILED;
    const isLeaf = next < 0;
    if (isLeaf) symbol = symbolOf(next);
    node = isLeaf ? ROOT : next;
  }
  return (node << SYMBOL_BITS) | symbol;
}

function leafOf(symbol: number): number {
  return -1 - symbol;
}

function symbolOf(leaf: number): number {
  return -1 - leaf;
}
