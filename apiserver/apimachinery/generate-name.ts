// Generates the random suffix of server-generated names, such as those from `generateName`.

/** Omits vowels and easily confused characters. */
const alphabet = 'bcdfghjklmnpqrstvwxz2456789';
export const suffixLength = 5;

/** `random` must be uniform in [0, 1). */
export const nameSuffix = (random: () => number): string =>
  Array.from(
    { length: suffixLength },
    () => alphabet[Math.floor(random() * alphabet.length)] ?? 'x',
  ).join('');
