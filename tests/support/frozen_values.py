"""Makes every value class refuse an assignment. Import this module before any module that declares one."""

from apis import values

values.FROZEN = True
