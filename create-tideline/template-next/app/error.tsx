'use client';
export { Failure as default } from '../components/Failure.tsx';
