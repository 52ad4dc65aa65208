"""The Django application of django_uses.py."""
