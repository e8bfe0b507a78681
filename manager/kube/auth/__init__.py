"""Reads kubeconfigs and obtains their credentials as kubectl does. No error quotes a value that could be a credential."""
