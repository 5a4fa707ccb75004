// Whether the address of a webhook can be read. Node takes seconds for a host of 100 KB that is not plain ASCII.

const lengthMax = 2_048;

export const isReadableUrl = (text: string): boolean =>
  text.length <= lengthMax && URL.canParse(text);
