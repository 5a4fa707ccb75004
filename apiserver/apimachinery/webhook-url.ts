// Whether the address of a webhook can be read. Node takes seconds for a host of 100 KB that is not plain ASCII.

const lengthMax = 2_048;
const hostMax = 255 + ':65535'.length;
/** Node finds a host in other forms, too: these are measured as a whole. */
const usual = /^https?:\/\/([^/?#\\\s]+)(?:[/?#]|$)/i;

export const isReadableUrl = (text: string): boolean =>
  text.length <= lengthMax &&
  (usual.exec(text)?.[1] ?? text).length <= hostMax &&
  URL.canParse(text);
