// Checks that a webhook URL parses. Lengths come first, because Node.js takes seconds to parse a
// 100 KB non-ASCII host.

const lengthMax = 2_048;
const hostMax = 255 + ':65535'.length;
/** Node.js also finds hosts in other forms; for those, the host limit applies to the whole URL. */
const usual = /^https?:\/\/([^/?#\\\s]+)(?:[/?#]|$)/i;

export const isReadableUrl = (text: string): boolean =>
  text.length <= lengthMax &&
  (usual.exec(text)?.[1] ?? text).length <= hostMax &&
  URL.canParse(text);
