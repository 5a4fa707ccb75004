// Converts keys between strings and bytes. Names may contain any character, so keys are UTF-8.
const encoder = new TextEncoder();
const decoder = new TextDecoder();

export const encodeKey = (key: string): Uint8Array => encoder.encode(key);

export const decodeKey = (key: Uint8Array): string => decoder.decode(key);
