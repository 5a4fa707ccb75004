// Checks that a webhook URL parses. Lengths come first, because Node.js takes seconds to parse a
// 100 KB non-ASCII host.

const maxUrlLength = 2_048;
const maxHostLength = 255 + ':65535'.length;
/** Node.js also finds hosts in other forms; for those, the host limit applies to the whole URL. */
const commonUrl = /^https?:\/\/([^/?#\\\s]+)(?:[/?#]|$)/i;

export const isParsableUrl = (text: string): boolean =>
  text.length <= maxUrlLength &&
  (commonUrl.exec(text)?.[1] ?? text).length <= maxHostLength &&
  URL.canParse(text);
