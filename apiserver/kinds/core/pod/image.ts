// Defaults `imagePullPolicy`: Always for the tag `latest` or for an image with neither a tag nor a
// digest, and IfNotPresent otherwise.

export function defaultPullPolicy(image: string): 'Always' | 'IfNotPresent' {
  return pullsLatest(image) ? 'Always' : 'IfNotPresent';
}

/** A name that does not match this pattern is not treated as `latest`. */
const imageName = /^[\w.:/@[\]-]+$/;

function pullsLatest(image: string): boolean {
  if (!imageName.test(image)) return false;
  const digestIndex = image.indexOf('@');
  const nameAndTag = digestIndex < 0 ? image : image.slice(0, digestIndex);
  const colon = nameAndTag.lastIndexOf(':');
  const tag = colon > nameAndTag.lastIndexOf('/') ? nameAndTag.slice(colon + 1) : '';
  return tag === 'latest' || (tag === '' && digestIndex < 0);
}
