// Package secure loads the certificates of a client that connects with mutual TLS.
package secure

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
)

// Config trusts directory/ca.crt, and presents directory/name.crt with its key, directory/name.key.
func Config(directory, name string) (*tls.Config, error) {
	pair, err := tls.LoadX509KeyPair(filepath.Join(directory, name+".crt"), filepath.Join(directory, name+".key"))
	if err != nil {
		return nil, err
	}
	ca, err := os.ReadFile(filepath.Join(directory, "ca.crt"))
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	return &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: roots}, nil
}
