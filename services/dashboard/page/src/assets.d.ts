declare module '*.css';
declare module '@fontsource-variable/inter';

interface ImportMeta {
  /** Vite replaces the call with the texts of the matching files, by their paths. */
  glob(pattern: string, options: { query: '?raw'; import: 'default'; eager: true }): Record<string, string>;
}
