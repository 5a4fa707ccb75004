// All CEL libraries. The environment merges them in the order of this module's namespace object,
// which is sorted by export name. That order decides which overload of a function is tried first.
export { indexLibrary, optionalLibrary } from './index-and-optional.ts';
export { addressLibrary } from './ip-cidr.ts';
export { authorizerLibrary } from './authorizer.ts';
export { timeAccessorLibrary } from './time-accessors.ts';
export { conversionLibrary } from './conversions.ts';
export { namedFormatLibrary } from './named-formats.ts';
export { listLibrary, listExtLibrary, setLibrary } from './lists.ts';
export { operatorLibrary } from './arithmetic.ts';
export { regexLibrary } from './regex.ts';
export { quantityLibrary, semverLibrary } from './quantity-semver.ts';
export { stringExtLibrary } from './strings-ext.ts';
export { stringCoreLibrary } from './strings-core.ts';
export { urlLibrary } from './urls.ts';
export { jsonPatchLibrary } from '../mutation-types.ts';
