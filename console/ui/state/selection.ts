// The item that the viewer has selected for inspection.
export type SelectedItem =
  | { readonly type: 'change'; readonly key: string; readonly revision: number }
  | { readonly type: 'key'; readonly key: string }
  | { readonly type: 'help' }
  /** The objects under a key prefix. */
  | { readonly type: 'table'; readonly prefix: string }
  | { readonly type: 'member'; readonly name: string }
  | { readonly type: 'column'; readonly columnNumber: number }
  | { readonly type: 'request'; readonly id: string };
