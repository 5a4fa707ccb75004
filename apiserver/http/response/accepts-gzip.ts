// Returns true if Accept-Encoding lists gzip without q=0 (RFC 9110 §12.5.3).
export function acceptsGzip(acceptEncoding: string | readonly string[] | undefined): boolean {
  if (acceptEncoding === undefined) return false;
  return String(acceptEncoding)
    .split(',')
    .some((clause) => {
      const [coding = '', ...parameters] = clause.trim().toLowerCase().split(';');
      return (
        coding.trim() === 'gzip' &&
        !parameters.some((parameter) => /^\s*q=0(?:\.0*)?\s*$/.test(parameter))
      );
    });
}
