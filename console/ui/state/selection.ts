// The item that the viewer has selected for inspection.
export type SelectedItem =
  | { readonly type: 'change'; readonly key: string; readonly revision: number }
  /** The key at the displayed revision, or at `minRevision` if the timeline has not reached that. */
  | { readonly type: 'key'; readonly key: string; readonly minRevision?: number }
  | { readonly type: 'help' }
  /** The objects under a key prefix. */
  | { readonly type: 'table'; readonly prefix: string }
  | { readonly type: 'member'; readonly name: string }
  | { readonly type: 'column'; readonly columnNumber: number }
  | { readonly type: 'request'; readonly id: string };
