// All CEL libraries. The environment merges them in the order of this module's namespace object,
// which is sorted by export name. That order decides which overload of a function is tried first.
export { access, optionals } from './access.js';
export { addresses } from './addresses.js';
export { authorizer } from './authorizer.js';
export { calendar } from './calendar.js';
export { conversions } from './conversions.js';
export { formats } from './formats.js';
export { lists, moreLists, sets } from './lists.js';
export { operators } from './arithmetic.js';
export { patterns } from './patterns.js';
export { quantities, versions } from './quantities.js';
export { strings } from './strings.js';
export { texts } from './texts.js';
export { urls } from './urls.js';
export { jsonPatch } from '../mutation-types.js';
