// The pull policy of an image. Its default depends on the grammar of image references:
// https://pkg.go.dev/github.com/distribution/reference.
import { ifNonEmpty } from '../../validation/validators.ts';
import { oneOf } from '../../validation/value-validators.ts';

export const pullPolicy = ifNonEmpty(oneOf('Always', 'IfNotPresent', 'Never'));

/** Returns Always for a valid reference with the tag `latest`, or with neither tag nor digest. */
export function defaultPullPolicy(image: string): 'Always' | 'IfNotPresent' {
  return pullsLatest(image) ? 'Always' : 'IfNotPresent';
}

const latestSuffix = /:latest(?:@sha(?:256:[\da-f]{64}|384:[\da-f]{96}|512:[\da-f]{128}))?$/;
const registry = /^(?:[a-z\d]+(?:(?:\.|-+)[a-z\d]+)*|\[[\da-f:]+\])(?::\d+)?\//i;
const repositoryPath = /^[a-z\d]+(?:(?:[./]|__?|-+)[a-z\d]+)*$/;
const imageId = /^[\da-f]{64}$/;
const maxPathLength = 255;
/** No valid reference is longer, and the patterns are not meant for megabytes. */
const maxReferenceLength = 1024;

function pullsLatest(image: string): boolean {
  if (image.length > maxReferenceLength || imageId.test(image)) return false;
  // Any other tag or digest stays in the name, which is then not a valid path.
  const name = image.replace(latestSuffix, '');
  const path = name.includes('/') ? name.replace(registry, '') : `library/${name}`;
  return path.length <= maxPathLength && repositoryPath.test(path);
}
