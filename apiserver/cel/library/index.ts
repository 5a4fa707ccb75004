// All CEL libraries. The environment merges them in the order of this module's namespace object,
// which is sorted by export name. That order decides which overload of a function is tried first.
export { indexLibrary, optionalLibrary } from './index-and-optional.js';
export { addressLibrary } from './ip-cidr.js';
export { authorizerLibrary } from './authorizer.js';
export { timeAccessorLibrary } from './time-accessors.js';
export { conversionLibrary } from './conversions.js';
export { namedFormatLibrary } from './named-formats.js';
export { listLibrary, listExtLibrary, setLibrary } from './lists.js';
export { operatorLibrary } from './arithmetic.js';
export { regexLibrary } from './regex.js';
export { quantityLibrary, semverLibrary } from './quantity-semver.js';
export { stringExtLibrary } from './strings-ext.js';
export { stringCoreLibrary } from './strings-core.js';
export { urlLibrary } from './urls.js';
export { jsonPatchLibrary } from '../mutation-types.js';
