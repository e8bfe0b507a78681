"""Leader election with Leases: decides which replica reconciles which parents."""
