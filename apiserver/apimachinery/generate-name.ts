// The end of a name that the server makes up, as of one with a generateName.

/** Without vowels and look-alikes. */
const alphabet = 'bcdfghjklmnpqrstvwxz2456789';
export const suffixLength = 5;

/** `random`: uniform in [0, 1). */
export const nameSuffix = (random: () => number): string =>
  Array.from(
    { length: suffixLength },
    () => alphabet[Math.floor(random() * alphabet.length)] ?? 'x',
  ).join('');
