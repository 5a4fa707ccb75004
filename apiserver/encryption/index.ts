// The entry point that is loaded when --encryption-provider-config is set.
export { readEncryptionConfig, summarizeEncryptionConfig } from './encryption-config.ts';
export { EncryptingStore } from './encrypting-store.ts';
