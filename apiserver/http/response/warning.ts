// Formats Warning headers (RFC 7234 §5.5) as `299 - "text"`. The text is sanitized to a single
// line, and the total is limited to 4 KiB, as in apiserver's warning recorder.

const maxWarningChars = 1024;
const maxTotalBytes = 4096;

/** Returns undefined if the warning is a duplicate or would exceed the size limit. */
export function warningHeader(text: string, sent: readonly string[]): string | undefined {
  const line = text
    .slice(0, maxWarningChars)
    // Control characters could terminate the header line.
    .replace(/[\u0000-\u001f\u007f]/g, ' ')
    .replace(/["\\]/g, '\\$&');
  // Header values are bytes, so pass each UTF-8 byte as one Latin-1 character.
  const header = `299 - "${Buffer.from(line, 'utf8').toString('latin1')}"`;
  const used = sent.reduce((sum, other) => sum + other.length, 0);
  return sent.includes(header) || used + header.length > maxTotalBytes ? undefined : header;
}
