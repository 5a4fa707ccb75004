/** Escapes a value for a field selector, as `fields.EscapeValue` of apimachinery does. */
export const escapeFieldValue = (value: string): string => value.replace(/[\\,=]/g, '\\$&');
