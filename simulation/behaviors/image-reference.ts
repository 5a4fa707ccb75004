// Checks the syntax of an image reference, with the errors that a kubelet reports.

const hostLabel = '[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?';
const registry = String.raw`(?:${hostLabel}(?:\.${hostLabel})*|\[[a-fA-F0-9:]+\])(?::\d+)?`;
const component = '[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*';
const algorithm = '[A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*';
const reference = new RegExp(
  String.raw`^(?:${registry}/)?(${component}(?:/${component})*)(?::\w[\w.-]{0,127})?` +
    `(?:@(${algorithm}):([0-9a-fA-F]{32,}))?$`,
);
const digestLengths = new Map([
  ['sha256', 64],
  ['sha384', 96],
  ['sha512', 128],
]);
const maxPathLength = 255;

/** Returns why a kubelet cannot parse the reference, or undefined if it can. */
export function findImageError(image: string): string | undefined {
  if (/^[a-f0-9]{64}$/.test(image))
    return `invalid repository name (${image}), cannot specify 64-byte hexadecimal strings`;
  const [first = '', ...rest] = image.split('/');
  const hasRegistry = rest.length > 0 && /[.:A-Z]|^localhost$/.test(first);
  const host = hasRegistry ? first : 'docker.io';
  const given = hasRegistry ? rest.join('/') : image;
  const remainder = host === 'docker.io' && !given.includes('/') ? `library/${given}` : given;
  const [repository = ''] = remainder.split(':');
  if (repository !== repository.toLowerCase())
    return `invalid reference format: repository name (${repository}) must be lowercase`;
  const [, path, hash, digest] = reference.exec(`${host}/${remainder}`) ?? [];
  if (path === undefined) return 'invalid reference format';
  if (path.length > maxPathLength)
    return `repository name must not be more than ${maxPathLength} characters`;
  if (hash === undefined || digest === undefined) return undefined;
  if (!digestLengths.has(hash)) return 'unsupported digest algorithm';
  if (digest.length !== digestLengths.get(hash)) return 'invalid checksum digest length';
  return digest === digest.toLowerCase() ? undefined : 'invalid checksum digest format';
}
