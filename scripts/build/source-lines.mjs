// Reads the `mappings` of a source map (ECMA-426). A general decoder creates an array for each of the
// millions of segments in the bundles, which adds seconds to the first start.
const base64Digits = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
const digitByCharCode = Int8Array.from({ length: 128 }, (_, code) =>
  base64Digits.indexOf(String.fromCharCode(code)),
);
const segmentSeparator = ','.charCodeAt(0);
const continuationBit = 32;
/** Positions in a segment. The other fields are columns and a name. */
const sourceIndexField = 1;
const sourceLineField = 2;

/**
 * Returns two numbers for each generated line: the index of its source file and its line there, counted from
 * 1. Both are 0 for a line without a source. For example, 'AAAA;;ACEA' gives [0, 1, 0, 0, 1, 3].
 * @param {string} mappings
 * @returns {number[]}
 */
export function sourceLinesOf(mappings) {
  const table = [];
  // Each field is the difference from the previous segment, also across lines.
  let sourceIndex = 0;
  let sourceLine = 1;
  for (const line of mappings.split(';')) {
    const lengthBefore = table.length;
    let field = 0;
    let bits = 0;
    let shift = 0;
    for (let offset = 0; offset < line.length; offset += 1) {
      const charCode = line.charCodeAt(offset);
      if (charCode === segmentSeparator) {
        field = 0;
        continue;
      }
      const digit = digitByCharCode[charCode];
      bits |= (digit & ~continuationBit) << shift;
      shift += 5;
      if (digit & continuationBit) continue;
      // The lowest bit is the sign.
      const difference = bits & 1 ? -(bits >> 1) : bits >> 1;
      if (field === sourceIndexField) sourceIndex += difference;
      if (field === sourceLineField) {
        sourceLine += difference;
        if (table.length === lengthBefore) table.push(sourceIndex, sourceLine);
      }
      field += 1;
      bits = 0;
      shift = 0;
    }
    if (table.length === lengthBefore) table.push(0, 0);
  }
  return table;
}
