"""The rules for moving Capsule's replications and permit templates to Copyhold: conversion, permissions and the hand-over."""
