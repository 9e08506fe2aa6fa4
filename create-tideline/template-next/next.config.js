process.env.NEXT_TELEMETRY_DISABLED = '1';

/** @type {import('next').NextConfig} */
export default {
  // Next.js writes no AGENTS.md, and looks for no upgrade.
  agentRules: false,
  experimental: { agentUpgrade: false },
  // Each build gets its own service worker.
  env: { BUILT_AT: String(Date.now()) },
  headers: async () => [
    {
      source: '/:path*',
      headers: [
        { key: 'Content-Security-Policy', value: "frame-ancestors 'none'" },
        { key: 'X-Content-Type-Options', value: 'nosniff' },
      ],
    },
  ],
};
