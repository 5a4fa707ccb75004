// Whether the client takes gzip (RFC 9110 §12.5.3): named, and not with q=0.
export function acceptsGzip(acceptEncoding: string | readonly string[] | undefined): boolean {
  if (acceptEncoding === undefined) return false;
  return String(acceptEncoding)
    .split(',')
    .some((clause) => {
      const [coding = '', ...parameters] = clause.trim().toLowerCase().split(';');
      return (
        coding.trim() === 'gzip' && !parameters.some((text) => /^\s*q=0(?:\.0*)?\s*$/.test(text))
      );
    });
}
