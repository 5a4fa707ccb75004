// Lists the texts by which the value of a Secret can appear outside that Secret.
import { toUnicodeEscape } from '../../runtime/text/sanitize.ts';

/** The lines of a value are also recognized one by one, because logs indent and prefix them. */
const minLineLength = 20;
/** A line without a separator may be a password by itself, so it is recognized if it is shorter. */
const bareWord = /^[^\s=:#[\]{}<>]{8,}$/;
/** The base64 form of a shorter text would match by chance. */
const minEmbeddedBytes = 8;

/** Matches settings such as `DB_PW=x`, `pass: x`, `"apiKey": "x"` and `requirepass x`. */
const credentialSetting =
  /(?:pass(?:word|wd|phrase)?|pwd?|secret|token|key|credentials?|auth)["']?(?: *[=:] *| )(?:"([^"\n]+)"|'([^'\n]+)'|([^\s"',;]+))/gi;
const passwordInUrl = /:\/\/[^\s/:@]{0,200}:([^\s/@]+)@/g;

/** Returns the value, and those of its parts that a program may use or print separately. */
export function partsOf(value: string): string[] {
  const lines = value.split('\n').map((line) => line.trim());
  const matches = [...value.matchAll(credentialSetting), ...value.matchAll(passwordInUrl)];
  const parts = [
    value,
    ...lines.filter((line) => line.length >= minLineLength || bareWord.test(line)),
    // One of the alternative groups has matched, and join() leaves out the others.
    ...matches.map((match) => match.slice(1).join('')),
  ];
  return [...new Set(parts)];
}

/** Returns the text itself, and the forms that common encoders give it. */
export function encodingsOf(text: string): string[] {
  const json = escapeJson(text);
  // Go's encoding/json escapes the characters of HTML, and Python's json all that are not ASCII.
  const jsonForms = [
    json,
    json.replace(/[<>&]/g, toUnicodeEscape),
    json.replace(/[^ -~]/g, toUnicodeEscape),
  ];
  const urlForm = encodeURIComponent(text);
  const forms = [
    text,
    ...jsonForms,
    // JSON is often a string in other JSON, such as an annotation in a logged object.
    ...jsonForms.map(escapeJson),
    urlForm,
    // A query string has this form.
    urlForm.replace(/[!'()*]/g, toPercentEscape).replaceAll('%20', '+'),
    // These are the forms inside single quotes, in YAML and in a shell.
    text.replaceAll("'", "''"),
    text.replaceAll("'", "'\\''"),
    ...embeddedBase64Of(text),
  ];
  return [...new Set(forms)];
}

const escapeJson = (text: string): string => JSON.stringify(text).slice(1, -1);

const toPercentEscape = (character: string): string =>
  `%${character.charCodeAt(0).toString(16).toUpperCase()}`;

/**
 * Base64 encodes groups of three bytes, so a text inside a longer one has three forms, depending on
 * its offset. Each form has only the groups that do not depend on the surrounding bytes.
 */
function embeddedBase64Of(text: string): string[] {
  const bytes = Buffer.from(text);
  if (bytes.length < minEmbeddedBytes) return [];
  return [0, 1, 2].map((start) => {
    const end = bytes.length - ((bytes.length - start) % 3);
    return bytes.toString('base64', start, end);
  });
}
