// What a server with --encryption-provider-config loads.
export { readEncryptionConfig } from './encryption-config.js';
export { SealedStore } from './encrypting-store.js';
