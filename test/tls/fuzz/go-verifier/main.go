// Prints the verdict of crypto/x509 on certificate chains. Each input line is a JSON object. Each output line is a JSON
// string: the reason for rejecting that chain, or the empty string.
package main

import (
	"crypto/x509"
	"encoding/json"
	"errors"
	"io"
	"log"
	"os"
	"time"
)

type input struct {
	Trusted   [][]byte
	Presented [][]byte
	// Empty when a client is verified.
	ServerHost string
	NowMs      int64
}

// verify calls crypto/x509 as crypto/tls does during a handshake.
func verify(in input) error {
	options := x509.VerifyOptions{
		Roots:         x509.NewCertPool(),
		Intermediates: x509.NewCertPool(),
		DNSName:       in.ServerHost,
		CurrentTime:   time.UnixMilli(in.NowMs),
	}
	if in.ServerHost == "" {
		options.KeyUsages = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	}
	var skipped error
	for _, encoded := range in.Trusted {
		// A certificate in a trust file that does not parse is skipped.
		if anchor, err := x509.ParseCertificate(encoded); err == nil {
			options.Roots.AddCert(anchor)
		} else {
			skipped = errors.Join(skipped, err)
		}
	}
	var leaf *x509.Certificate
	for _, encoded := range in.Presented {
		certificate, err := x509.ParseCertificate(encoded)
		if err != nil {
			return err
		}
		if leaf == nil {
			leaf = certificate
		} else {
			options.Intermediates.AddCert(certificate)
		}
	}
	_, err := leaf.Verify(options)
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return errors.Join(err, skipped)
	}
	return err
}

func main() {
	decoder, encoder := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var in input
		if err := decoder.Decode(&in); errors.Is(err, io.EOF) {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		reason := ""
		if err := verify(in); err != nil {
			reason = err.Error()
		}
		if err := encoder.Encode(reason); err != nil {
			log.Fatal(err)
		}
	}
}
