// All CEL libraries. The environment merges them in the order of this module's namespace object,
// which is sorted by export name. That order decides which overload of a function is tried first.
export { access, optionals } from './index-and-optional.js';
export { addresses } from './ip-cidr.js';
export { authorizer } from './authorizer.js';
export { calendar } from './time-accessors.js';
export { conversions } from './conversions.js';
export { formats } from './named-formats.js';
export { lists, moreLists, sets } from './lists.js';
export { operators } from './arithmetic.js';
export { patterns } from './regex.js';
export { quantities, versions } from './quantity-semver.js';
export { strings } from './strings-ext.js';
export { texts } from './strings-core.js';
export { urls } from './urls.js';
export { jsonPatch } from '../mutation-types.js';
