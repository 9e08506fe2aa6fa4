declare const process: { readonly env: { readonly NODE_ENV?: string } };

/** Bundlers replace the expression. A page without a bundler has no `process`. */
export function isDevelopment(): boolean {
  try {
    return process.env.NODE_ENV !== 'production';
  } catch {
    return false;
  }
}
