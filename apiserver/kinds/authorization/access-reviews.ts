// The strategy shared by review kinds such as SelfSubjectReview and SubjectAccessReview. Reviews
// are never persisted; the handlers in rest/ compute their status.
import type { Kind } from '../kind.js';

export const review: Kind = { virtual: true };
