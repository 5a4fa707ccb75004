// Everything that one running API is made of, built by server/create-api.ts. The REST layer gets
// only the RestDeps part, and so reaches objects only through their ResourceStorage.
import type { KeyValueStore } from '../store/index.ts';
import type { RestDeps } from './rest/rest-deps.ts';
import type { WatchCacheManager } from './storage/cache/watch-cache-manager.ts';
import type { KeyLayout } from './storage/keys.ts';
import type { WebhookConverter } from './webhook-client/conversion-review.ts';

export interface ApiDeps extends RestDeps {
  /** Its values are decrypted (see server/storage-backend/create-storage.ts). */
  readonly store: KeyValueStore;
  readonly caches: WatchCacheManager;
  readonly layout: KeyLayout;
  /** Converts the custom resources that have a conversion webhook. */
  readonly convertByWebhook: WebhookConverter;
  /** Serves such resources only as they are stored, so that no webhook is called. */
  readonly skipsConversionWebhooks?: boolean;
}
